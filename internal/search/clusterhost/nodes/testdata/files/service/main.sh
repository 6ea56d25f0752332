# A program of the test, with a sibling that it reads.
. "$(dirname "$0")/sibling.sh"
echo "$greeting from $(realpath "$0"), $(cat service.conf)"
