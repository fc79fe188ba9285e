package ledger

import (
	"context"
	"fmt"
	"time"

	"ledger-node/clients/go/ledgerv1"
)

// SetTimeZone sets the zone of all days of a ledger that are given without one, such as "America/New_York". No stored time,
// closed period or spending limit changes.
func (c *Client) SetTimeZone(ctx context.Context, ledger, zone string) error {
	p := plan{method: ledgerv1.Accounting_SetTimeZone_FullMethodName, kind: idempotent}
	_, err := call[ledgerv1.SetTimeZoneResponse](ctx, c, p, &ledgerv1.SetTimeZoneRequest{Ledger: ledger, TimeZone: zone})
	return err
}

// TimeZone returns the zone of a ledger, for [TimeIn]. It is UTC until one is set.
func (c *Client) TimeZone(ctx context.Context, ledger string) (*time.Location, error) {
	request := &ledgerv1.GetTimeZonesRequest{Subjects: []*ledgerv1.ZoneSubject{{Ledgers: []string{ledger}}}}
	response, err := call[ledgerv1.GetTimeZonesResponse](ctx, c, plan{method: ledgerv1.Accounting_GetTimeZones_FullMethodName}, request)
	if err != nil {
		return nil, err
	}
	zones := response.GetTimeZones()
	if len(zones) != 1 || zones[0] == "" {
		return nil, fmt.Errorf("the ledger %q has no single time zone: name one ledger", ledger)
	}
	if clock, err := time.Parse("-07:00", zones[0]); err == nil {
		_, offset := clock.Zone()
		return time.FixedZone(zones[0], offset), nil
	}
	return time.LoadLocation(zones[0])
}

// SetChart replaces the chart of accounts of a ledger. Existing accounts keep their balance limits.
func (c *Client) SetChart(ctx context.Context, request *ledgerv1.SetChartRequest) (*ledgerv1.ChartResponse, error) {
	p := plan{method: ledgerv1.Accounting_SetChart_FullMethodName, kind: idempotent}
	return call[ledgerv1.ChartResponse](ctx, c, p, request)
}

// Chart returns the chart of accounts of a ledger, which has no entries until one is set.
func (c *Client) Chart(ctx context.Context, request *ledgerv1.GetChartRequest) (*ledgerv1.ChartResponse, error) {
	return call[ledgerv1.ChartResponse](ctx, c, plan{method: ledgerv1.Accounting_GetChart_FullMethodName}, request)
}

// ClosePeriod refuses transfers with an earlier effective time from now on, and seals the closing balances. The time is in
// microseconds since the Unix epoch, as [TimeIn] returns it.
//
// A close cannot be undone, so it fails with [ReasonBooksIncomplete] while its profit would be wrong, unless accept has
// the causes: "uncovered_accounts", "unswept_grants", "closing_entries" or "divided_day". It is safe to repeat.
// If the seal is not
// ready by the deadline, the error matches [ReasonOutcomeUnknown], and the node goes on.
func (c *Client) ClosePeriod(ctx context.Context, ledger string, before uint64, accept ...string) (*ledgerv1.ClosedPeriodInfo, error) {
	p := plan{method: ledgerv1.Accounting_ClosePeriod_FullMethodName, kind: idempotent}
	response, err := call[ledgerv1.ClosePeriodResponse](ctx, c, p, &ledgerv1.ClosePeriodRequest{Ledger: ledger, Before: int64(before), Accept: accept})
	return response.GetPeriod(), err
}

// PreviewClose is the dry run of [Client.ClosePeriod]. It returns what the close would seal and how many grants still need
// a sweep, or any other error with which the close would be refused. It needs a projection.
func (c *Client) PreviewClose(ctx context.Context, ledger string, before uint64) (*ledgerv1.ClosePreview, error) {
	p := plan{method: ledgerv1.Accounting_ClosePeriod_FullMethodName}
	response, err := call[ledgerv1.ClosePeriodResponse](ctx, c, p, &ledgerv1.ClosePeriodRequest{Ledger: ledger, DryRunBefore: int64(before)})
	return response.GetPreview(), err
}

// ClosedPeriods returns the newest 1,000 closed periods of a ledger, oldest first.
func (c *Client) ClosedPeriods(ctx context.Context, ledger string, consistency ...*Consistency) ([]*ledgerv1.ClosedPeriodInfo, error) {
	p := plan{method: ledgerv1.Accounting_ListClosedPeriods_FullMethodName}
	request := &ledgerv1.ListClosedPeriodsRequest{Ledger: ledger, Consistency: lastOf(consistency)}
	response, err := call[ledgerv1.ListClosedPeriodsResponse](ctx, c, p, request)
	return response.GetPeriods(), err
}
