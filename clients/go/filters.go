package ledger

import (
	"reflect"

	"google.golang.org/protobuf/proto"
)

// refuseEmptyLists refuses a read with a list that is empty but not nil. On the wire, such a list cannot be told from an
// absent one, which selects everything. Call this before cloning the request, which loses the difference too.
func refuseEmptyLists(request proto.Message) error {
	if name := emptyListIn(reflect.ValueOf(request)); name != "" {
		return invalidArgument("%s is empty, and would select everything. Give at least one item, or leave it out.", name)
	}
	return nil
}

// emptyListIn returns the path of the first such list in a message, or "" if there is none.
func emptyListIn(pointer reflect.Value) string {
	if pointer.Kind() != reflect.Pointer || pointer.Elem().Kind() != reflect.Struct {
		return ""
	}
	for field, value := range pointer.Elem().Fields() {
		switch {
		case !field.IsExported():
		case value.Kind() == reflect.Slice:
			// A conversion needs no rates if all ledgers are in its base currency.
			if !value.IsNil() && value.Len() == 0 && field.Name != "Rates" {
				return field.Name
			}
		default:
			if name := emptyListIn(value); name != "" {
				return field.Name + "." + name
			}
		}
	}
	return ""
}
