package guest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// Locale is how a PostgreSQL sorts and classifies text: the arguments of initdb, separated by spaces.
type Locale string

// The locales. Few machines have en_US of the C library, which sorts much as that of ICU does.
const (
	Bytes      Locale = "--locale=C"
	CodePoints Locale = "--locale=C.UTF-8"
	English    Locale = "--locale=C.UTF-8 --locale-provider=icu --icu-locale=en-US"
)

var usableLocales memo[Locale]

// NearestLocale returns a locale if this PostgreSQL has it, or else the next simpler one.
func (p *Program) NearestLocale(ctx context.Context, wanted Locale) (Locale, error) {
	usable, err := usableLocales.get(p.binary+string(wanted), func() (*Locale, error) {
		for locale := wanted; ; locale = map[Locale]Locale{English: CodePoints, CodePoints: Bytes}[locale] {
			if _, _, err := p.empty(ctx, locale); !errors.Is(err, errInitdb) || locale == Bytes || ctx.Err() != nil {
				return &locale, err
			}
		}
	})
	if err != nil {
		return "", err
	}
	return *usable, nil
}

// Initialization prepares the files of a PostgreSQL or a MySQL, while that runs alone.
type Initialization struct {
	Locale Locale // Locale and Access are those of PostgreSQL.
	Access string // Access is the content of pg_hba.conf. It must trust 127.0.0.1.
	Args   []string
	// Run does the work, and returns its log. With equal fields, it must do the same.
	Run func(dial func() (io.ReadWriteCloser, error)) (log string, err error)
	Key string
}

// A test may draw new names or passwords in each run, so only an initialization that recurs gets a snapshot.
const (
	snapshotAt      = 3 // It gets one when it is needed for this time.
	maxSnapshots    = 16
	maxCountedInits = 10_000
)

// initializations has those that this process has run, by the digest of their fields.
var initializations = struct {
	sync.Mutex
	times     map[string]int
	kept      map[string]initialized
	snapshots int // snapshots counts those that are kept, or about to be.
}{times: map[string]int{}, kept: map[string]initialized{}}

type initialized struct {
	snapshot *Snapshot
	log      string
}

// countInitialization returns the result of an earlier one with a key, or else whether that of this one is to be kept.
func countInitialization(key string) (earlier initialized, keep bool) {
	all := &initializations
	all.Lock()
	defer all.Unlock()
	if len(all.times) == maxCountedInits {
		clear(all.times)
	}
	all.times[key]++
	earlier = all.kept[key]
	keep = earlier.snapshot == nil && all.times[key] == snapshotAt && all.snapshots < maxSnapshots
	if keep {
		all.snapshots++
	}
	return earlier, keep
}

// Initialized returns a folder with the files that an initialization leaves, and its log. These are the same whether it
// has run or its snapshot is used: the server has a fixed seed and virtual time. The error may be that of Run, or an
// ErrNoStart.
func (p *Program) Initialized(ctx context.Context, in Initialization) (_ *Folder, log string, err error) {
	key := digest(p.binary, string(in.Locale), in.Access, fmt.Sprintf("%q", in.Args), in.Key)
	earlier, keep := countInitialization(key)
	if earlier.snapshot != nil {
		folder, err := NewFolder(earlier.snapshot)
		return folder, earlier.log, err
	}
	var empty *Snapshot
	if p.IsMySQL() {
		empty, _, err = p.emptyMySQL(ctx, in.Args)
	} else {
		empty, _, err = p.empty(ctx, in.Locale)
	}
	if err != nil {
		return nil, "", err
	}
	folder, err := NewFolder(empty)
	if err != nil {
		return nil, "", err
	}
	log, err = p.runInitialization(ctx, folder, in)
	if err == nil && keep {
		err = keepInitialized(key, folder, log)
	}
	if err != nil {
		return nil, log, errors.Join(err, folder.Release())
	}
	return folder, log, nil
}

func (p *Program) runInitialization(ctx context.Context, folder *Folder, in Initialization) (log string, err error) {
	args := slices.Concat(in.Args, []string{fmt.Sprint("--port=", control.MySQLPort)})
	if !p.IsMySQL() {
		args = WithoutStandbys(slices.Concat(in.Args, []string{"-c", fmt.Sprint("port=", control.PostgresPort)}))
		if err := os.WriteFile(filepath.Join(folder.Data(), "pg_hba.conf"), []byte(in.Access), 0o600); err != nil {
			return "", err
		}
	}
	err = p.runAlone(ctx, folder, args, 0, func(server *alone) (err error) {
		log, err = in.Run(server.dial)
		return err
	})
	return log, err
}

func keepInitialized(key string, folder *Folder, log string) error {
	snapshot, err := Derived("initialized "+key, folder.copyTo)
	if err != nil {
		return err
	}
	initializations.Lock()
	defer initializations.Unlock()
	initializations.kept[key] = initialized{snapshot, log}
	return nil
}
