package ledger

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestTimeInAgreesWithTheOtherInterfaces(t *testing.T) {
	text, err := os.ReadFile("../../test/languages/times.json")
	if err != nil {
		t.Fatal(err)
	}
	var table map[string][3]string
	if err := json.Unmarshal(text, &table); err != nil || len(table) == 0 {
		t.Fatal("the table cannot be read", err)
	}
	for name, row := range table {
		t.Run(name, func(t *testing.T) {
			moment, err := time.Parse(time.RFC3339, row[2])
			if err != nil {
				t.Fatal(err)
			}
			// Go has no names for fixed offsets.
			zone := time.FixedZone(row[0], offsetOf(moment))
			if strings.Contains(row[0], "/") {
				if zone, err = time.LoadLocation(row[0]); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := TimeIn(row[1], zone); err != nil || got != uint64(moment.UnixMicro()) {
				t.Errorf("got %v and %v, want %v", time.UnixMicro(int64(got)).In(zone), err, moment)
			}
		})
	}
}

func offsetOf(moment time.Time) int {
	_, seconds := moment.Zone()
	return seconds
}

func TestTimeInRefusesOtherText(t *testing.T) {
	for _, text := range []string{"", "2025-02-30", "01.06.2025", "2025-06-01T12:00:00Z", "1969-12-31"} {
		if got, err := TimeIn(text, time.UTC); err == nil {
			t.Errorf("%q was read as %d", text, got)
		}
	}
}
