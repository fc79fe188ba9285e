package ledger

import (
	"context"
	"database/sql/driver"
	"fmt"
	"reflect"
	"strings"
	"time"

	"ledger-node/clients/go/clusterv1"
	"ledger-node/clients/go/ledgerv1"
)

var arrayEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// SQL runs a read-only query on a node that has a projection. The rows reflect every acknowledged write, and their
// values are in Postgres's text format. A result of more than 10,000 rows or about a megabyte fails with
// [ReasonResultTooLarge].
//
// The parameters for $1, $2 and so on are values that database/sql accepts, or slices of them. A float is refused,
// because it may be an amount that has lost precision. A [Consistency], such as that of [Stale], may follow the
// parameters.
func (c *Client) SQL(ctx context.Context, statement string, parameters ...any) (*clusterv1.SqlResponse, error) {
	request := &clusterv1.SqlRequest{Statement: statement, Token: c.seen.token()}
	if last := len(parameters) - 1; last >= 0 {
		if consistency, ok := parameters[last].(*Consistency); ok {
			request.Consistency, parameters = consistency, parameters[:last]
			if consistency.GetLevel() != ledgerv1.ConsistencyLevel_LINEARIZABLE {
				request.Token = consistency.GetToken()
			}
		}
	}
	for i, parameter := range parameters {
		value := sqlValue(parameter)
		if value == nil {
			return nil, invalidArgument("The parameter $%d cannot be this %T. Pass it as a string.", i+1, parameter)
		}
		request.Parameters = append(request.Parameters, value)
	}
	return call[clusterv1.SqlResponse](ctx, c, plan{method: clusterv1.Cluster_Sql_FullMethodName}, request)
}

// sqlValue returns nil if the parameter has no exact text.
func sqlValue(parameter any) *clusterv1.SqlValue {
	value, err := driver.DefaultParameterConverter.ConvertValue(parameter)
	if err != nil {
		return sqlArray(reflect.ValueOf(parameter))
	}
	switch v := value.(type) {
	case nil:
		return &clusterv1.SqlValue{IsNull: true}
	case string, int64, bool:
		return &clusterv1.SqlValue{Text: fmt.Sprint(v)}
	case []byte:
		return &clusterv1.SqlValue{Text: fmt.Sprintf(`\x%x`, v)}
	case time.Time:
		return &clusterv1.SqlValue{Text: v.Format(time.RFC3339Nano)}
	}
	return nil
}

func sqlArray(list reflect.Value) *clusterv1.SqlValue {
	if list.Kind() != reflect.Slice {
		return nil
	}
	items := make([]string, list.Len())
	for i := range items {
		switch item := sqlValue(list.Index(i).Interface()); {
		case item == nil:
			return nil
		case item.IsNull:
			items[i] = "NULL"
		default:
			items[i] = `"` + arrayEscaper.Replace(item.Text) + `"`
		}
	}
	return &clusterv1.SqlValue{Text: "{" + strings.Join(items, ",") + "}"}
}
