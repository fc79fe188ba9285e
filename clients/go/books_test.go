package ledger_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	ledger "ledger-node/clients/go"
	"ledger-node/clients/go/ledgertest"
	"ledger-node/clients/go/ledgerv1"
)

func require(t *testing.T, holds bool, values ...any) {
	t.Helper()
	if !holds {
		t.Fatal(values...)
	}
}

func TestKeepingTheBooks(t *testing.T) {
	// On a busy machine, the projection can take minutes to start.
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	client := ledgertest.Start(t).Client
	end, err := ledger.TimeIn("2024-12-01", time.UTC)
	require(t, err == nil, err)
	pay := func(code, to, amount string) error {
		_, err := client.Transfer(ctx, &ledger.Transfer{
			Ledger: code, DebitAccount: "bank:" + code, CreditAccount: to, Amount: amount, EffectiveTime: end - 1,
		})
		return err
	}
	entries := []*ledgerv1.ChartEntrySpec{
		{Pattern: "bank:*", Type: ledgerv1.AccountType_ASSET, MinBalance: new("none")},
		{Pattern: "sales:*", Type: ledgerv1.AccountType_INCOME},
	}
	for code, scale := range map[string]uint32{"EUR": 2, "JPY": 0} {
		err := client.CreateLedger(ctx, &ledgerv1.LedgerSpec{Code: code, Scale: scale, AutoOpen: true})
		require(t, err == nil, err)
		_, err = client.SetChart(ctx, &ledgerv1.SetChartRequest{Ledger: code, Accounts: entries})
		require(t, err == nil, err)
	}
	for _, name := range []string{"+02:00", "UTC"} {
		require(t, client.SetTimeZone(ctx, "JPY", name) == nil, name)
		zone, err := client.TimeZone(ctx, "JPY")
		require(t, err == nil && zone.String() == name, zone, err)
	}
	chart, err := client.Chart(ctx, &ledgerv1.GetChartRequest{Ledger: "EUR"})
	require(t, err == nil && len(chart.Accounts) == 2 && chart.Accounts[0].GetMinBalance() == "none", chart, err)
	err = errors.Join(
		client.OpenAccounts(ctx, &ledgerv1.AccountSpec{Name: "c7", Ledger: "EUR"},
			&ledgerv1.AccountSpec{Name: "c7:may", Ledger: "EUR", Grant: &ledgerv1.GrantTerms{Of: "c7", ExpiresAt: end - 1}}),
		pay("EUR", "c7:may", "10"), pay("EUR", "sales:EUR", "98.50"), pay("JPY", "sales:JPY", "15894"))
	require(t, err == nil, err)

	request := &ledgerv1.GetReportRequest{Kind: ledgerv1.ReportKind_INCOME_STATEMENT, Conversion: &ledgerv1.Conversion{Base: "EUR"}}
	_, err = client.Report(ctx, request)
	require(t, errors.Is(err, ledger.ReasonRateMissing), err)
	request.Conversion.Rates = []*ledgerv1.ExchangeRate{{Ledger: "JPY", Rate: "0.0061"}}
	_, err = client.Report(ctx, request)
	require(t, errors.Is(err, ledger.ReasonBooksIncomplete), err)
	request.Accept = []string{"uncovered_accounts", "unswept_grants"}
	report, err := client.Report(ctx, request)
	require(t, err == nil && report.NetIncome == "195.45" && len(report.Conversion.Rates) == 2, report, err)
	request.Ledger = "EUR"
	_, err = client.Report(ctx, request)
	require(t, errors.Is(err, ledger.ReasonInvalidArgument), err)

	require(t, client.OpenAccounts(ctx, &ledgerv1.AccountSpec{Name: "unfunded", Ledger: "JPY"}) == nil)
	statement := []byte("Date,Description,Amount\n2024-11-30,Sale,15894\n2024-11-30,Fee,-100\n")
	reconciled, err := client.Reconcile(ctx, &ledgerv1.ReconcileRequest{Account: "bank:JPY", File: statement, Apply: true, Book: "unfunded"})
	require(t, errors.Is(err, ledger.ResultInsufficientFunds) && len(reconciled.Matched) == 1, reconciled, err)

	preview, err := client.PreviewClose(ctx, "EUR", end)
	require(t, err == nil && preview.Accounts == 3 && preview.GetUnsweptGrants() == 1, preview, err)
	periods, err := client.ClosedPeriods(ctx, "EUR")
	require(t, err == nil && len(periods) == 0, periods, err)
	_, err = client.ClosePeriod(ctx, "EUR", end)
	require(t, errors.Is(err, ledger.ReasonBooksIncomplete), err)
	for range 2 {
		period, err := client.ClosePeriod(ctx, "EUR", end, "uncovered_accounts", "unswept_grants")
		require(t, err == nil && period.Before == int64(end) && period.Seal.GetAccounts() == 3, period, err)
		periods, err = client.ClosedPeriods(ctx, "EUR")
		require(t, err == nil && len(periods) == 1 && proto.Equal(periods[0], period), periods, err)
	}
	err = pay("EUR", "sales:EUR", "1")
	require(t, errors.Is(err, ledger.ResultPeriodClosed), err)
}
