package ledger

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"ledger-node/clients/go/ledgerv1"
)

// endingOf takes results, and errors as a code, a reason and a detail that is true.
func endingOf(answers []string) string {
	var state attempts
	var last *Error
	for _, answer := range answers {
		if name, reason, isError := strings.Cut(answer, " "); isError {
			reason, detail, _ := strings.Cut(reason, " ")
			last = newError(codes.Code(code.Code_value[name]), Reason(reason), "")
			last.Details = map[string]string{detail: "true"}
		} else if last = state.failureOf([]*ledgerv1.ItemResult{{Result: answer}}); last == nil {
			if answer == "ok" {
				return "done"
			}
			return "not done"
		}
		state.noteFailure(last)
	}
	if err := state.finalError(last, "rent"); errors.Is(err, ReasonOutcomeUnknown) {
		if err.hasClosedPeriod() {
			return "closed with " + string(err.Reason)
		}
		return "unknown"
	}
	return "not done"
}

func TestSharedTableOfEndings(t *testing.T) {
	var table map[string][][]string
	text, err := os.ReadFile("../../test/languages/endings.json")
	if err = errors.Join(err, json.Unmarshal(text, &table)); err != nil {
		t.Fatal(err)
	}
	for expected, rows := range table {
		for _, answers := range rows {
			if ending := endingOf(answers); ending != expected {
				t.Errorf("%v ends as %s instead of %s", answers, ending, expected)
			}
		}
	}
}

func TestOnlyTheNodeRefusesWithoutAReason(t *testing.T) {
	for message, isUnknown := range map[string]bool{
		"stream terminated by RST_STREAM with error code: ENHANCE_YOUR_CALM":               true,
		"Received message larger than max (9 vs 8)":                                        true,
		"Received message larger than max (9 vs 8). The ledger did not read this request.": false,
	} {
		if err := fromGRPC(status.Error(codes.ResourceExhausted, message)); err.mayHaveBeenApplied() != isUnknown {
			t.Errorf("%q gives %v", message, err)
		}
	}
}

func TestDoubtSurvivesJSONAndGRPC(t *testing.T) {
	original := (&attempts{mayHaveBeenApplied: true}).finalError(overloadedError(), "rent")
	var stored *Error
	text, err := json.Marshal(original)
	if err = errors.Join(err, json.Unmarshal(text, &stored)); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(stored, ReasonOutcomeUnknown) || stored.ID != "rent" {
		t.Errorf("JSON gives %#v", stored)
	}
	if sent := fromGRPC(status.Convert(original).Err()); sent.Reason != ReasonOutcomeUnknown || sent.Details["id"] != "rent" {
		t.Errorf("gRPC gives %#v", sent)
	}
}
