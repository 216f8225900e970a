# On a host the script is the input of bash. One that was cut off on its way does nothing.
{ main "$@"; exit; }
