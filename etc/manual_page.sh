#!/bin/bash
# manual_page.sh NAME PROGRAM [VERSION PURPOSE [OPTION]]: prints the manual page NAME(8).
# warrenctl has one for each of its names. For a program with a PURPOSE, the page is made from the output of OPTION
# (default: --help).
set -euo pipefail
name=$1 program=$(realpath "$2")
[ $# -ge 4 ] || exec -a "$name" "$program" manual

printf '.TH %s 8 "" "Warren %s"\n.SH NAME\n%s \\- %s\n.SH DESCRIPTION\n.nf\n' "$name" "$3" "$name" "$4"
(exec -a "$name" "$program" "${5:---help}") | sed 's/\\/\\e/g; s/-/\\-/g; s/^/\\\&/'
printf '.fi\n.SH SEE ALSO\n.BR warrenctl (8)\n'
