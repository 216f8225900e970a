# Makes C from the tags of one .proto file (proto/README.md). The variable 'part' says what is printed:
#   header   prototypes, and the list of numbers that `log dump` prints as something else
#   source   for each message a function that fills it from its struct, and one that checks it and fills the struct
#   needs    for each message a function that tells which version its struct needs
# In that code 's' is the struct, 'm' the message, 'f' and 'room' are those of proto/fields.h.

BEGIN {
    CHECKS = "server set port size" # Each has a function fields_NAME().
    TAGS = " include struct in then codec max lenient as flat called since skip with enum below required time " \
           "age moment position raw count place if when kind flag " CHECKS " "
    emit(part, "/* Made by proto/fields.awk. */")
}

function emit(to, text) { if (to == part) print text }

function fail(why) {
    print FILENAME ":" FNR ": " why >"/dev/stderr"
    exit 1
}

function read_tags(    n, i, pieces, word) {
    split("", tag)
    n = split($0, pieces, / @/)
    for (i = 2; i <= n; i++) {
        word = pieces[i]
        sub(/ .*/, "", word)
        if (!index(TAGS, " " word " ")) fail("there is no tag @" word)
        tag[word] = substr(pieces[i], length(word) + 2)
    }
}

function tag_or(word, otherwise) { return word in tag ? tag[word] : otherwise }

# --- names, from one like "command.PlanStep.Finding" ---

function snake(path, dot) {
    gsub(/[A-Z]/, "_&", path)
    gsub(/\._/, dot, path)
    return tolower(path)
}

function c_type(path) {
    gsub(/\./, "__", path)
    return "Regent__" toupper(substr(path, 1, 1)) substr(path, 2)
}

function path_of(type) {
    if (sub(/^regent\./, "", type)) return type
    return (message[depth] "." type) in is_declared ? message[depth] "." type : package "." type
}

# --- one field: 'value' is its member in the struct, 'wire' that in the message, 'label' its name in errors ---

function add(list, text) { code[depth, list] = code[depth, list] "    " text "\n" }
function refuse(list, wrong, why) { add(list, "if (" wrong ") fields_fail(f, -EPROTO, " label ", \"" why "\");") }
function needs(content) { return "needed = with_field(needed, " content ", " tag_or("since", 1) ");" }

function meaning(macro, what) {
    meanings = meanings " \\\n    " macro "(\"regent." message[depth] "\", \"" name "\", " what ")"
}

function number_field(    taken, word) {
    taken = type == "bool" ? wire " != 0" : wire
    if ("enum" in tag) {
        taken = "fields_below(f, " label " \" (" tag["enum"] ")\", " wire ", " tag["enum"] "_count)"
        meaning("ENUM", tag["enum"])
    }
    if ("below" in tag) taken = "fields_below(f, " label ", " wire ", " tag["below"] ")"
    if ("age" in tag) taken = "fields_age(" wire ")"
    if ("moment" in tag) taken = "fields_moment(" wire ")"
    for (word in tag) {
        if (index(" " CHECKS " ", " " word " ")) taken = "fields_" word "(f, " label ", (uint64_t)" wire ")"
    }
    # Without a check there is no cast, so the compiler refuses a member that cannot hold all values.
    add("read", value " = " (taken == wire ? "" : "(typeof(" value "))") "(" taken ");")
    add("write", wire " = " (taken == wire ? "" : "(typeof(" wire "))") value ";")
    if ("required" in tag) refuse("read", wire " == 0", "is missing")
    add("needs", needs(value " != 0"))
}

function text_field() {
    add("write", wire " = fields_bytes(" value ");")
    add("read", ("position" in tag ? "long_texts_field" : "fields_text") "(f, " label ", &" wire ", " value \
        ", sizeof(" value "));")
    add("needs", needs(value "[0] != 0"))
}

function raw_field(    size) {
    size = "(" tag_or("when", "true") ") ? sizeof(" value ") : 0"
    add("write", wire " = fields_raw(" value ", " size ");")
    add("read", "fields_raw_to(f, " label ", &" wire ", " value ", " size ");")
}

function numbers_field() {
    add("write", "m->n_" name " = fields_numbers_n(" value ");")
    add("write", wire " = (uint64_t *)(uintptr_t)" value ";")
    add("read", "fields_numbers(f, " label ", " wire ", m->n_" name ", " value ");")
}

function part_field(child,    at, condition, take) {
    at = "flat" in tag ? "s" : "&" value
    condition = "flag" in tag ? value "." tag["flag"] : tag_or("when", tag_or("if", ""))
    add("write", (condition == "" ? "" : "if (" condition ") ") wire " = write_" child "(room, " at ");")
    if (condition == "") add("write", "if (fields_is_empty(&" wire "->base)) " wire " = NULL;")
    take = "read_" child "(f, " wire ", " at ");"
    if ("when" in tag) {
        refuse("strays", wire " != NULL && !(" condition ")", "belongs to another kind")
        refuse("parts", wire " == NULL && (" condition ")", "is missing")
        add("parts", "if (" condition ") " take)
    } else {
        add("read", take)
    }
    if ("flag" in tag) add("read", condition " = " wire " != NULL;")
    if ("required" in tag) refuse("read", wire " != NULL && fields_is_empty(&" wire "->base)", "is empty")
    add("needs", (condition == "" ? "" : "if (" condition ") ") needs("needs_" child "(" at ")"))
}

function list_field(child,    count, each) {
    count = "count" in tag ? "s->" tag["count"] : value "_n"
    each = "for (size_t i = 0; i < " count " && i < ARRAY_LEN(" value "); i++) "
    add("write", "MUST(" count " <= ARRAY_LEN(" value "));")
    add("write", "FIELDS_LIST(room, " wire ", " count ");")
    add("write", each wire "[m->n_" name "++] = write_" child "(room, &" value "[i]);")
    add("read", count " = (typeof(" count "))fields_count(f, " label ", m->n_" name ", ARRAY_LEN(" value "));")
    add("read", each "read_" child "(f, " wire "[i], &" value "[i]);")
    add("needs", needs(count " != 0"))
    add("needs", each needs("needs_" child "(&" value "[i])"))
}

function sparse_field(child,    flag, place, size) {
    flag = value "[i]." tag["flag"]
    place = tag["place"]
    size = "ARRAY_LEN(" value ")"
    add("write", "FIELDS_LIST(room, " wire ", " size ");")
    add("write", "for (uint32_t i = 0; i < " size "; i++) {")
    add("write", "    if (!" flag ") continue;")
    add("write", "    " wire "[m->n_" name "] = write_" child "(room, &" value "[i]);")
    add("write", "    " wire "[m->n_" name "++]->" place " = i;")
    add("write", "}")
    add("read", "for (size_t at = 0; at < fields_count(f, " label " \"s\", m->n_" name ", " size "); at++) {")
    add("read", "    uint32_t i = fields_below(f, " label " \"'s " place "\", " wire "[at]->" place ", " size ");")
    add("read", "    read_" child "(f, " wire "[at], &" value "[i]);")
    refuse("read", flag, "is there twice")
    add("read", "    " flag " = true;")
    add("read", "}")
    add("needs", "for (size_t i = 0; i < " size "; i++) if (" flag ") " needs("needs_" child "(&" value "[i])"))
}

function own_field() {
    emit("header", "void write_" tag["with"] "(struct fields_room *room, " own[depth] " *m, const " of[depth] " *s);")
    emit("header", "void read_" tag["with"] "(struct fields *f, const " own[depth] " *m, " of[depth] " *s);")
    add("write", "write_" tag["with"] "(room, m, s);")
    add("read", "read_" tag["with"] "(f, m, s);")
}

function field(is_list,    child, needs_before) {
    if ("kind" in tag) {
        tag["as"] = "u." name
        tag["when"] = "s->kind == " tag["kind"]
        kinds = kinds " \\\n    X(" tag["kind"] ", " tag_or("since", 1) ")"
    }
    value = "s->" tag_or("as", prefix[depth] name)
    wire = "m->" name
    label = "\"" tag_or("called", name) "\""
    child = type ~ /[A-Z]/ ? snake(path_of(type), "_") : ""
    if ("server" in tag) meaning("OTHER", "SERVER")
    if ("set" in tag) meaning("OTHER", "SET")
    if ("time" in tag) meaning("OTHER", "TIME")
    if (of[depth] == "") return
    needs_before = code[depth, "needs"]
    if ("skip" in tag) add("read", "/* Not " name ". */")
    else if ("with" in tag) own_field()
    else if ("place" in tag) sparse_field(child)
    else if (child != "" && is_list) list_field(child)
    else if (child != "") part_field(child)
    else if (is_list) numbers_field()
    else if ("raw" in tag) raw_field()
    else if (type == "bytes") text_field()
    else number_field()
    if ("since" in tag && code[depth, "needs"] == needs_before) fail("@since cannot tell whether " name " is set")
}

# --- one message ---

function define(signature, body) {
    emit("header", signature ";")
    emit("source", "\n" signature "\n{\n" body "}")
}

function codec(id, path) {
    emit("source", "\nint " tag["codec"] "_encode(const " of[depth] " *s, void **data, size_t *size)\n{\n" \
         "    FIELDS_ROOM(room);\n" \
         "    return fields_pack(&write_" id "(&room, s)->base, data, size);\n}")
    emit("source", "\nint " tag["codec"] "_decode(" of[depth] " *s, const void *data, size_t size, struct err *e)\n" \
         "{\n    struct fields f = {.e = e, .what = \"" tolower($2) "\", .is_lenient = " ("lenient" in tag) "};\n" \
         "    ProtobufCMessage *m = fields_unpack(&f, &regent__" snake(path, "__") "__descriptor, data, size, " \
         tag["max"] ");\n" \
         "    memset(s, 0, sizeof(*s));\n" \
         "    read_" id "(&f, (const " own[depth] " *)m, s);\n" \
         "    return fields_end(&f, m, s, sizeof(*s));\n}")
}

function begin_message(    path) {
    path = (depth > 0 ? message[depth] : package) "." $2
    is_declared[path] = 1
    message[++depth] = path
    own[depth] = c_type(path)
    of[depth] = "struct" in tag ? "struct " tag["struct"] : ""
    prefix[depth] = "in" in tag ? tag["in"] "." : ""
    code[depth, "write"] = code[depth, "needs"] = ""
    code[depth, "read"] = code[depth, "strays"] = code[depth, "parts"] = code[depth, "then"] = ""
    add("read", "if (m == NULL) return;")
    add("read", "fields_known(f, \"" $2 "\", &m->base);")
    if ("then" in tag) {
        emit("header", "void " tag["then"] "(struct fields *f, const " own[depth] " *m, " of[depth] " *s);")
        add("then", tag["then"] "(f, m, s);")
    }
    if ("codec" in tag) codec(snake(path, "_"), path)
}

function end_message(id,    signature) {
    define(own[depth] " *write_" id "(struct fields_room *room, const " of[depth] " *s)",
           "    " own[depth] " *m = (" own[depth] " *)fields_take(room, sizeof(*m));\n" \
           "    regent__" snake(message[depth], "__") "__init(m);\n" code[depth, "write"] "    return m;\n")
    define("void read_" id "(struct fields *f, const " own[depth] " *m, " of[depth] " *s)",
           code[depth, "read"] code[depth, "strays"] code[depth, "parts"] code[depth, "then"])
    signature = "static inline uint32_t needs_" id "(const " of[depth] " *s)"
    emit("needs", signature ";")
    bodies[++bodies_n] = "\n" signature "\n{\n    uint32_t needed = 0;\n" code[depth, "needs"] "    return needed;\n}"
}

# --- the lines of the file ---

$1 == "//" || $1 == "syntax" || NF == 0 { next }
{ read_tags() }

$1 == "package" {
    package = $2
    gsub(/^regent\.|;/, "", package)
    emit("header", "#pragma once\n#include \"" tag["include"] "\"\n#include \"proto/" package ".pb-c.h\"")
    emit("header", "#include \"proto/long_texts.h\"")
    emit("source", "#include <errno.h>\n#include <string.h>\n#include \"proto/" package ".fields.h\"")
    emit("source", "#pragma GCC diagnostic error \"-Wc++-compat\" /* Finds an enum that is read without a check. */")
    next
}

$1 == "import" {
    sub(/\.proto";/, ".fields.h\"", $2)
    emit("header", "#include " $2)
    next
}

$1 == "message" {
    begin_message()
    next
}

$1 == "}" {
    if (of[depth] != "") end_message(snake(message[depth], "_"))
    depth--
    next
}

{
    first = $1 == "repeated" ? 2 : 1
    if (depth == 0 || $(first + 2) != "=") fail("expected one field, like: uint32 name = 1;")
    type = $first
    name = $(first + 1)
    field(first == 2)
}

END {
    emit("header", "#define " toupper(package) "_MEANINGS(ENUM, OTHER)" meanings)
    emit("needs", "#define " toupper(package) "_KINDS(X)" kinds)
    for (i = 1; i <= bodies_n; i++) emit("needs", bodies[i])
}
