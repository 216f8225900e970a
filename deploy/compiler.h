/* For the Makefile: the preprocessor leaves the name of a compiler that is new enough, and nothing of another. */
#if __clang_major__ >= 22
clang
#elif !defined(__clang__) && __GNUC__ >= 16
gcc
#endif
