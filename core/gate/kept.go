package gate

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// maxKeptPart is the maximum number of bytes of a results file in one response.
const maxKeptPart = core.DefaultMessageLimit / 4

// maxArchivingWait is how long a request waits for the results that are about to be stored.
const maxArchivingWait = 2 * time.Second

// keptResults responds to requests for kept results. A standby responds, too: it has the results of the jobs that ended
// while it was the leader.
type keptResults struct{ *Gate }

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
		r.Fail(rpc.Errorf(rpc.NotFound, "this gate keeps no results, and forgets a job %v after its end: "+
			"start it with --results DIR", k.config.Retention))
		return
	}
	k.env.Go("kept results", func() {
		// A client may ask for a result as soon as its job has ended.
		for until := k.env.Now().Add(maxArchivingWait); k.leading().isArchiving() && k.env.Now() < until; {
			if k.env.Sleep(k.env.Context(), maxArchivingWait/100) != nil {
				break
			}
		}
		answer()
	})
}

// list responds with the results that the client may see.
func (k keptResults) list(in *protocol.KeptRequest, r rpc.Responder) {
	limit := int(in.Limit)
	if limit == 0 || limit > protocol.MaxKeptListed {
		limit = protocol.MaxKeptListed
	}
	all, err := k.config.Results.List()
	if err != nil {
		r.Fail(rpc.Errorf(rpc.Busy, "%v", err))
		return
	}
	var list protocol.KeptList
	for _, result := range all {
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
	file, kept, ok := k.config.Results.Read(in.Job)
	if !ok {
		r.Fail(rpc.Errorf(rpc.NotFound, "this gate has no result of job %s", in.Job))
		return
	}
	if err := k.config.permit(owner{kept.Owner, kept.Team}, r.Peer(), ShareLook); err != nil {
		r.Fail(err)
		return
	}
	size := uint64(len(file))
	from := min(in.From, size)
	r.Reply(&protocol.KeptFile{Part: file[from:min(from+maxKeptPart, size)], Size: size})
}
