package ledger

import (
	"fmt"
	"time"
)

// TimeIn returns the moment that a day or a local time means in a zone, in microseconds since the Unix epoch, as requests
// take it. The text is like "2025-06-01", "2025-06-01 14:30" or "2025-06-01T14:30:00.5".
//
// Where clocks skip or repeat a time, TimeIn agrees with the HTTP API and the other clients. [time.Date] does not, and can
// put the start of a day into the day before.
func TimeIn(text string, zone *time.Location) (uint64, error) {
	for _, layout := range []string{time.DateOnly, "2006-01-02 15:04", "2006-01-02T15:04", time.DateTime, "2006-01-02T15:04:05"} {
		if clock, err := time.Parse(layout, text); err == nil && momentOf(clock, zone).UnixMicro() > 0 {
			return uint64(momentOf(clock, zone).UnixMicro()), nil
		}
	}
	return 0, fmt.Errorf("%q is not a day or a local time since 1970: write 2025-06-01 or 2025-06-01 14:30:00", text)
}

// momentOf returns when the clocks of a zone show what clock shows in UTC.
func momentOf(clock time.Time, zone *time.Location) time.Time {
	offsetAt := func(moment time.Time) time.Duration {
		_, seconds := moment.In(zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	oldOffset, newOffset := offsetAt(clock.AddDate(0, 0, -1)), offsetAt(clock.AddDate(0, 0, 1))
	byOld, byNew := clock.Add(-oldOffset), clock.Add(-newOffset)
	prefersFirst := oldOffset <= 0 || clock.Equal(clock.Truncate(24*time.Hour))
	if offsetAt(byNew) != newOffset || (prefersFirst && offsetAt(byOld) == oldOffset) {
		return byOld
	}
	return byNew
}
