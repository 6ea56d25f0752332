package timeline

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/sim/explore"
)

//go:embed assets
var assets embed.FS

// scripts are the scripts of the page, in the order of their dependencies.
var scripts = [...]string{
	"model.js", "history.js", "search.js", "rows.js", "lanes.js", "race.js", "draw.js", "rowdraw.js",
	"historydraw.js", "overview.js", "panel.js", "operation.js", "head.js", "main.js",
}

// WritePage writes a failed run, with its whole trace, as a single HTML page. file is the failure file. The error says
// what is missing, or that writing to w failed.
func WritePage(w io.Writer, runStory story.Story, file explore.File) error {
	switch {
	case runStory.Outcome.Failure == nil:
		return errors.New("page: the run did not fail")
	case len(runStory.Outcome.Trace) == 0:
		return errors.New("page: the run kept no trace")
	}
	parts, err := pageParts(runStory, file)
	if err != nil {
		return fmt.Errorf("page: %w", err)
	}
	page, err := assets.ReadFile("assets/page.html")
	if err != nil {
		return fmt.Errorf("page: %w", err)
	}
	// Replace everything in a single pass, so that no text of the trace is mistaken for a placeholder.
	if _, err := strings.NewReplacer(parts...).WriteString(w, string(page)); err != nil {
		return fmt.Errorf("page: write: %w", err)
	}
	return nil
}

// pageParts returns pairs of a placeholder of the page and its content.
func pageParts(runStory story.Story, file explore.File) ([]string, error) {
	style, err := assets.ReadFile("assets/page.css")
	if err != nil {
		return nil, err
	}
	var script strings.Builder
	for _, name := range scripts {
		text, err := assets.ReadFile("assets/" + name)
		if err != nil {
			return nil, err
		}
		script.Write(text)
	}
	pageData, err := json.Marshal(newData(runStory, file)) // Marshal escapes <, so that no text ends the script
	if err != nil {
		return nil, err
	}
	return []string{
		"{{title}}", html.EscapeString(file.Scenario + ": " + runStory.Outcome.Failure.Key),
		"{{style}}", string(style),
		"{{told}}", html.EscapeString(runStory.Text()),
		"{{data}}", string(pageData),
		"{{script}}", script.String(),
	}, nil
}
