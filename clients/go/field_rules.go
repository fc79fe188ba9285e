// Code generated from proto by `npm run generate`. DO NOT EDIT.

package ledger

var newestRequiredRules uint32 = 10

var fieldRules = []fieldRule{
	{"ledger.v1.AccountUpdate.unfreeze", 10, ""},
	{"ledger.v1.LedgerSpec.time_zone", 10, ""},
}

var valueRules = []valueRule{}
