# The ledger code of a lender, for bash with curl and jq. Every function is safe to repeat with the same arguments.
set -euo pipefail

LEDGER_URL=${LEDGER_URL:-http://localhost:8000}
YEARLY_RATE_BASIS_POINTS=1200

# api PATH [BODY]: prints the response, or fails with the ledger's message.
api() {
  local response status
  response=$(mktemp)
  # curl repeats the request after a lost connection, a timeout, 429 and 503, but not after a refusal.
  # It overwrites an output file at each attempt, which it cannot do with a pipe.
  status=$(curl --silent --show-error --globoff --max-time 60 --retry 120 --retry-delay 1 --retry-all-errors \
    --output "$response" --write-out '%{http_code}' ${2:+--data "$2"} "$LEDGER_URL/api/v1/$1") || status=none
  if [[ $status == 2* ]]; then cat "$response"; else echo "$1 failed with status $status: $(cat "$response")" >&2; fi
  rm "$response"
  [[ $status == 2* ]]
}

# post PATH TEMPLATE [ARGUMENT…]: jq builds the body, in which $a[0] is the first argument. It escapes the values.
post() {
  local body
  body=$(jq --null-input "\$ARGS.positional as \$a | $2" --args "${@:3}") && api "$1" "$body"
}

set_up() {
  api ledgers '{"code": "EUR", "scale": 2}'
  # A debt is a negative balance, and a maximum of 0 keeps it from being overpaid.
  api ledgers/EUR/chart '{"strict": true, "accounts": [
    {"pattern": "bank", "type": "asset", "auto_open": true, "min_balance": "none"},
    {"pattern": "capital", "type": "equity", "auto_open": true},
    {"pattern": "loans:*:overpaid", "type": "liability", "auto_open": true},
    {"pattern": "loans:*:*", "type": "asset", "auto_open": true, "min_balance": "none", "max_balance": "0"},
    {"pattern": "income:*", "type": "income", "auto_open": true}]}'
}

# invest DAY ID AMOUNT: the owners pay in capital.
invest() {
  post transactions '$a as [$day, $id, $amount] | {id: $id, effective_time: $day, send: {
    amount: $amount, ledger: "EUR", from: [{account: "bank"}], to: [{account: "capital"}]}}' "$@"
}

# lend DAY LOAN PRINCIPAL FEE
lend() {
  post transactions '$a as [$day, $loan, $principal, $fee] | {id: "lend-\($loan)", transfers: [
    {from: "loans:\($loan):principal", to: "bank", amount: $principal, ledger: "EUR", effective_time: $day},
    {from: "loans:\($loan):fees", to: "income:fees", amount: $fee, ledger: "EUR", effective_time: $day}]}' "$@"
}

# accrue DAY LOAN: charges the interest on the day's closing principal, rounded half up to a cent.
accrue() {
  local principal cents
  principal=$(api "accounts/loans:$2:principal/balance?at=$1T23:59:59.999999Z" | jq --raw-output .posted) || return
  cents=$(((10#${principal//[-.]/} * YEARLY_RATE_BASIS_POINTS + 365 * 5000) / (365 * 10000)))
  ((cents > 0)) || return 0
  post transfers '$a as [$day, $loan, $amount] | {id: "interest-\($loan)-\($day)", effective_time: $day,
    from: "loans:\($loan):interest", to: "income:interest", amount: $amount, ledger: "EUR"}' \
    "$1" "$2" "$(printf %d.%02d $((cents / 100)) $((cents % 100)))"
}

# repay DAY ID LOAN AMOUNT: the ledger fills each debt up to zero, in this order.
repay() {
  post transactions '$a as [$day, $id, $loan, $amount] | {id: $id, effective_time: $day, send: {
    amount: $amount, ledger: "EUR", from: [{account: "bank"}], to: [
      {account: "loans:\($loan):fees", up_to: "0"},
      {account: "loans:\($loan):interest", up_to: "0"},
      {account: "loans:\($loan):principal", up_to: "0"},
      {account: "loans:\($loan):overpaid", share: "remaining"}]}}' "$@"
}

# return_repayment DAY ID PAYMENT AMOUNT: undoes the payment from its end. It is forced, because the bank has already
# taken the money.
return_repayment() {
  post "transactions/$3/reverse" '$a as [$day, $id, $payment, $amount] | {
    id: $id, effective_time: $day, amount: $amount, force: true}' "$@"
}

# refund_overpayment DAY ID LOAN
refund_overpayment() {
  post transactions '$a as [$day, $id, $loan] | {id: $id, effective_time: $day, send: {
    amount: "all", from: [{account: "loans:\($loan):overpaid"}], to: [{account: "bank"}]}}' "$@"
}

# close_books DAY: closes all earlier days, and prints the balance sheet at their end.
close_books() {
  post ledgers/EUR/close '{before: $a[0]}' "$1" > /dev/null &&
    api "reports/balance-sheet?ledger=EUR&to=$1"
}
