# Reads tables like fsm/settings.h, then prints a .proto file with their fields in place of "// @settings of TABLE".

/^SETTING\(/ {
    split(substr($0, length("SETTING(") + 1), column, /, */)
    if (column[3] == 0) next
    type = column[1] == "bool" ? "bool" : column[1] ~ /^char/ ? "bytes" : "uint32"
    tags = "@since " column[4] (column[1] ~ /^enum / ? " @" column[1] : "")
    table = FILENAME
    sub(/.*\//, "fsm/", table)
    fields[table] = fields[table] "  " type " " column[2] " = " column[3] "; // " tags "\n"
}

FILENAME ~ /\.h$/ { next }

$1 == "//" && $2 == "@settings" {
    printf "%s", fields[$4]
    next
}

{ print }
