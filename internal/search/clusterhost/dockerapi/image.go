package dockerapi

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
	"regexp"
	"runtime"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// Product is the server software that an image contains, such as PostgreSQL.
type Product struct {
	Name string // the name of the installed program
	*dbwire.Database

	node                     string         // the prefix of its containers' names in reports
	tag                      *regexp.Regexp // finds Image.Version
	dataFolder, dataVariable string         // the default data folder, and the environment variable that overrides it
	logsTo                   byte           // stdout or stderr
	entryPoint               func(*container) (Server, error)
	ready                    func(c *container, port int) string // returns the log lines for which clients wait
	clients                  clients
}

// clients has the programs that can run in a container, by name.
type clients map[string]func(p process, args []string) (code int, err error)

func (p *Product) String() string { return p.Name }

// reaper simulates Ryuk, the container with which testcontainers cleans up.
var reaper = &Product{
	Name: "Ryuk", Database: &dbwire.Database{Port: ReaperPort}, tag: seriesTag, dataFolder: "/data", logsTo: stdout,
	ready: func(*container, int) string { return "Started!\nlevel=INFO msg=Started address=[::]:8080\n" },
}

// Image is what the name of an image says about its server.
type Image struct {
	Name    string // Name is the image's name as the test has written it.
	Product *Product
	// Version is the release series that the tag asks for: "16" for PostgreSQL, "7" or "7.2" for other products. It is
	// empty for the newest series.
	Version   string
	Extension string // Extension is the PostgreSQL extension that the image adds.

	alpine bool
}

// repositories has the images that are simulated, without their registry. Images of other publishers, such as
// bitnami/redis, are left out because they have different entry points.
var repositories = map[string]Image{
	"postgres":            {Product: postgresProduct},
	"pgvector/pgvector":   {Product: postgresProduct, Extension: "vector"},
	"mysql":               {Product: mysqlProduct("MySQL", clients{})},
	"mariadb":             {Product: mysqlProduct(nameMariaDB, mariaDBClients)},
	"redis":               {Product: redisProduct("Redis")},
	"valkey/valkey":       {Product: redisProduct(nameValkey)},
	"testcontainers/ryuk": {Product: reaper},
}

var (
	// mirror matches what precedes a repository: a registry, or the namespace of official images anywhere.
	mirror       = regexp.MustCompile(`^((.*/)?library/|([^/]*[.:][^/]*|localhost)/)`)
	extensionTag = regexp.MustCompile(`pg(\d+)`)
	seriesTag    = regexp.MustCompile(`^(\d+(?:\.\d+)?)`)
)

// parseImage returns a Refusal for an image that is not simulated.
func parseImage(name string) (Image, error) {
	repository, _, _ := strings.Cut(name, "@")
	tag := ""
	if colon := strings.LastIndex(repository, ":"); colon > strings.LastIndex(repository, "/") {
		repository, tag = repository[:colon], repository[colon+1:]
	}
	image, known := repositories[mirror.ReplaceAllString(repository, "")]
	if !known {
		return Image{}, refuse(
			"the image %s (it has postgres, pgvector/pgvector, mysql, mariadb, redis and valkey/valkey)", name)
	}
	version := image.Product.tag
	if image.Extension != "" {
		version = extensionTag
	}
	if match := version.FindStringSubmatch(tag); match != nil {
		image.Version = match[1]
	}
	image.Name, image.alpine = name, strings.Contains(tag, "alpine")
	return image, nil
}

func (i Image) exposedPort() string { return fmt.Sprint(i.Product.Port, "/tcp") }

func (i Image) id() string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(i.Name))) }

// serveImages treats every simulated image as present, so that clients do not pull it. A pull would run the user's
// credential helper.
func (e *Engine) serveImages(r *request, rest string) error {
	switch name, inspects := strings.CutSuffix(rest, "/json"); {
	case r.Method == http.MethodGet && rest == "json":
		r.replyJSON(http.StatusOK, []struct{}{})
	case r.Method == http.MethodPost && rest == "create":
		name = r.query("fromImage")
		if tag := r.query("tag"); tag != "" && !strings.Contains(tag, ":") { // A tag with a colon is a digest.
			name += ":" + tag
		}
		if _, err := parseImage(cmp.Or(name, r.query("fromSrc"))); err != nil {
			return err
		}
		r.replyJSON(http.StatusOK, struct {
			Status string `json:"status"`
		}{"Status: Image is up to date for " + name})
	case r.Method == http.MethodGet && inspects:
		return inspectImage(r, name)
	case r.Method == http.MethodDelete:
		r.replyJSON(http.StatusOK, []struct{ Untagged string }{{name}})
	default:
		return refuse("the endpoint %s /images/%s", r.Method, rest)
	}
	return nil
}

func inspectImage(r *request, name string) error {
	image, err := parseImage(name)
	if err != nil {
		return err
	}
	type imageConfig struct{ ExposedPorts map[string]struct{} }
	response := struct {
		ID               string `json:"Id"`
		RepoTags         []string
		Os, Architecture string
		Config           *imageConfig
		ContainerConfig  *imageConfig `json:",omitempty"`
	}{
		ID: image.id(), RepoTags: []string{name}, Os: "linux", Architecture: runtime.GOARCH,
		Config: &imageConfig{map[string]struct{}{image.exposedPort(): {}}},
	}
	if version := versionPrefix.FindStringSubmatch(r.URL.Path); version != nil && version[1] < "1.45" {
		response.ContainerConfig = response.Config // Clients of API versions before 1.45 read this field.
	}
	r.replyJSON(http.StatusOK, response)
	return nil
}
