// Code generated from proto by `npm run generate`. DO NOT EDIT.

package ledger

var newestRequiredRules uint32 = 0

var fieldRules = []fieldRule{}

var valueRules = []valueRule{}
