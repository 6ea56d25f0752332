// Package report shows a job's result as one HTML page.
//
//	Write(w, document)      a page that opens from disk, prints, and can be attached to a mail
//	WriteWith, WriteBody    a page that is updated while the job runs, and the content for such an update
//
// The page needs nothing besides itself: its charts are SVG, made here, and its Content-Security-Policy forbids the
// browser to load anything. Without JavaScript, only the values shown under the mouse pointer are missing. Names, URLs
// and messages from users are escaped wherever they appear.
//
// A chart has at most maxLines lines. The tables have everything.
//
//simvet:outside it formats results for people
package report
