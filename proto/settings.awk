# Reads fsm/settings.h, then prints a .proto file with the fields of those settings in place of "// @settings".

/^SETTING\(/ {
    split(substr($0, length("SETTING(") + 1), column, /, */)
    if (column[3] == 0) next
    type = column[1] == "bool" ? "bool" : column[1] ~ /^char/ ? "bytes" : "uint32"
    tags = "@since " column[4] (column[1] ~ /^enum / ? " @" column[1] : "")
    fields = fields "  " type " " column[2] " = " column[3] "; // " tags "\n"
}

NR == FNR { next }

$1 == "//" && $2 == "@settings" {
    printf "%s", fields
    next
}

{ print }
