//go:build earlier

package programs

import _ "example.com/programs/earlier"
