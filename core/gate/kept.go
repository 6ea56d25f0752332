package gate

import (
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Results keeps what jobs have measured for longer than the gate keeps the jobs. Any goroutine may call it, and it may
// read files.
type Results interface {
	// List returns what is kept, the newest first.
	List() []protocol.KeptResult
	// Read returns the file results.json of a job. ok is false if there is none.
	Read(job string) (file []byte, owner string, ok bool)
}

// maxKeptPart is the maximum number of bytes of a results file in one response.
const maxKeptPart = core.DefaultMessageLimit / 4

// keptResults responds to requests for kept results. A standby responds, too: it has the results of the jobs that ended
// while it was the leader.
type keptResults struct {
	env    core.Env
	config *Config
}

// handle registers the handlers. They may read files, so each request has a task.
func (k keptResults) handle(node *rpc.Node) {
	rpc.HandleInline(node, protocol.MethodKept, func(_ core.Address, in *protocol.KeptRequest, r rpc.Responder) {
		k.answer(r, func() { k.list(in, r) })
	})
	rpc.HandleInline(node, protocol.MethodKeptFile,
		func(_ core.Address, in *protocol.KeptFileRequest, r rpc.Responder) {
			k.answer(r, func() { k.send(in, r) })
		})
}

// answer runs a handler in a task of its own, or fails the request if the gate keeps no results.
func (k keptResults) answer(r rpc.Responder, answer func()) {
	if k.config.Results == nil {
		r.Fail(rpc.Errorf(rpc.NotFound, "this gate keeps no results: start it with --results DIR"))
		return
	}
	k.env.Go("kept results", answer)
}

// list responds with the results that the client may see. ShareLook is the level of sharing at which clients may see
// the jobs of other clients.
func (k keptResults) list(in *protocol.KeptRequest, r rpc.Responder) {
	limit := int(in.Limit)
	if limit == 0 || limit > protocol.MaxKeptListed {
		limit = protocol.MaxKeptListed
	}
	var list protocol.KeptList
	for _, result := range k.config.Results.List() {
		switch {
		case in.Name != "" && in.Name != result.Name:
		case k.config.permit(owner{result.Owner, result.Team}, r.Peer(), ShareLook) != nil:
		case len(list.Results) < limit:
			list.Results = append(list.Results, result)
		default:
			list.Omitted++ // counts the results beyond the limit
		}
	}
	r.Reply(&list)
}

func (k keptResults) send(in *protocol.KeptFileRequest, r rpc.Responder) {
	results := k.config.Results.List() // only the list has the teams
	i := slices.IndexFunc(results, func(result protocol.KeptResult) bool { return result.Job == in.Job })
	file, client, ok := k.config.Results.Read(in.Job)
	if !ok || i < 0 {
		r.Fail(rpc.Errorf(rpc.NotFound, "this gate has no result of job %s", in.Job))
		return
	}
	if err := k.config.permit(owner{client, results[i].Team}, r.Peer(), ShareLook); err != nil {
		r.Fail(err)
		return
	}
	size := uint64(len(file))
	from := min(in.From, size)
	r.Reply(&protocol.KeptFile{Part: file[from:min(from+maxKeptPart, size)], Size: size})
}
