package mutate

import (
	"fmt"
	"path/filepath"
)

// ApplySwitched is like [Mutant.Apply] for several mutants that share one build. It returns, by the id of each mutant
// in the overlay, the entry of the environment ("key=value") that activates it in the built program. Without such an
// entry the program behaves like the untouched one. A mutant that does not apply, or that changes anything but the
// bodies of functions, is left out.
func ApplySwitched(root, dir string, mutants []Mutant) (overlay string, switches map[string]string, err error) {
	root, err = filepath.Abs(root)
	if err != nil {
		return "", nil, fmt.Errorf("mutate: %w", err)
	}
	combined, err := combine(root, mutants)
	if err != nil {
		return "", nil, fmt.Errorf("mutate: %w", err)
	}
	overlay, err = combined.write(dir, false)
	if err != nil {
		return "", nil, fmt.Errorf("mutate: %w", err)
	}
	switches = map[string]string{}
	for _, m := range combined.mutants {
		switches[m.ID] = activeVariable + "=" + m.ID
	}
	return overlay, switches, nil
}
