// Package criteria has what a client needs, besides what the gate reports, to judge a job and to describe it: its
// thresholds, its plan, and how its time series are recorded.
//
// The submitting client stores these criteria in the job, so that every client that follows the job reaches the same
// verdict. The gate does not read them.
//
//simvet:outside it only converts values; the order of its maps changes none
package criteria
