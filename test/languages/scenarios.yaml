# What all clients must do. They take each step side by side, on one cluster of three nodes.
#
# call      makes a call of typescript-driver.ts. It must succeed, or answer what `gives` says.
#   as        runs the call in the background under a name.
#   times     repeats it: a number, `many` until `finish`, or `over-quota` in bursts until a node has refused some.
# finish    waits for a background call.
# received  waits for the items of background calls. A number N stands for the values 0 to N-1. With `last`, the items
#           must also ascend.
# until     waits until an independent connection sees a state.
# freeze    freezes an account through that connection.
# event     changes the cluster; see scenario-cluster.ts.
#
# `$` is a prefix for this client and scenario, <i> numbers the repeats, and <NAME> counts the calls of a step.

# Scenarios without an event, a burst or a further client run at the same time, and share these steps.
connection:
  - event: connections are reset
  - event: tokens are renewed
  - { call: connect }
  - { call: createLedger, ledger: EUR }

setup:
  - { call: open, ledger: EUR, accounts: [$bank], unlimited: true }
  - { call: open, ledger: EUR, accounts: [$shop, $fees] }

scenarios:
  # This scenario reads the whole log, so it comes first.
  decodes the records of all partitions, and gets one event for each order, also after a lost connection:
    - { call: join, consumer: $audit, as: records }
    - { received: records, including: [$bank, $shop, $fees] }
    - { call: watchEvents, account: $shop, as: watcher }
    - { call: joinEvents, account: $shop, consumer: $mailer, as: member }
    - { call: send, id: $order, from: $bank, to: $shop, fee: $fees, amount: '100', times: 2 }
    - { received: watcher, atLeast: 1 }
    - event: connections are reset
    - { call: reverseTransaction, id: $refund, of: $order, amount: '10' }
    - { received: watcher, exactly: [$order 90.00, $refund 9.00] }
    - { received: member, including: [$order 90.00, $refund 9.00] }
    - { call: listEvents, account: $fees, gives: { types: [transaction.posted, transaction.reversed] } }
    - {
        call: listEvents,
        account: $fees,
        newestFirst: true,
        gives: { types: [transaction.reversed, transaction.posted] },
      }
    - {
        call: send,
        id: $big,
        from: $shop,
        to: $bank,
        fee: $fees,
        amount: '500',
        gives: { refused: insufficient_funds },
      }
    - { call: send, id: $small, from: $shop, to: $bank, fee: $fees, amount: '10', returnBalances: true }
    - { received: watcher, including: [$big 500.00, $small 9.00 -81.00 10.00 71.00] }

  moves exact amounts and reports refusals:
    - { call: transfer, from: $shop, to: $bank, amount: '1', gives: { refused: insufficient_funds } }
    - { call: transfer, id: $a, from: $bank, to: $shop, amount: '123456789012345678901234567890.01' }
    - { call: balance, account: $shop, ownWrites: true, gives: { posted: '123456789012345678901234567890.01' } }
    - { call: transfer, from: $bank, to: $shop, amount: '0.00000001', gives: { refused: amount_precision } }
    - { call: open, ledger: EUR, accounts: [$new, $bank], gives: { refused: exists_with_different_limits, index: 1 } }
    - { call: closeAccount, account: $fees }
    - { call: account, account: $fees, gives: { closed: true } }
    - {
        call: transaction,
        from: $bank,
        to: $shop,
        fee: $fees,
        amount: '1',
        gives: { refused: credit_account_closed, index: 1 },
      }
    - { call: balance, account: $nobody, gives: { error: ACCOUNT_NOT_FOUND } }

  holds, posts, voids and refunds:
    - { call: transfer, id: $hold<i>, from: $bank, to: $shop, amount: '5', pending: true, times: 2 }
    - { call: void, of: $hold0 }
    - { call: adjust, of: $hold1, amount: '8' }
    - { call: post, id: $post, of: $hold1, amount: '7', gives: { moved: ['7.00'] } }
    - { call: reverse, of: $post, amount: '2', gives: { moved: ['2.00'] } }
    - { call: getTransfer, id: $post, gives: { amount: '7.00' } }
    - { call: send, id: $order, from: $bank, to: $shop, fee: $fees, amount: '100', pending: true }
    - { call: voidTransaction, of: $order, amount: '10' }
    - { call: postTransaction, id: $shipped, of: $order, amount: '50', gives: { moved: ['45.00', '5.00'] } }
    - { call: getTransaction, id: $order, gives: { posted: '50.00' } }
    - { call: reverseTransaction, of: $shipped, amount: '10' }
    - { call: balances, accounts: [$shop, $fees], gives: { posted: ['41.00', '4.00'] } }

  captures in order, and refunds a share:
    - { call: open, ledger: EUR, accounts: [$free] }
    - { call: transfer, from: $bank, to: $free, amount: '40' }
    - { call: send, id: $job, from: $free, backup: $bank, to: $shop, fee: $fees, amount: '100', pending: true }
    - { call: voidTransaction, of: $job, share: 10%, divide: in_order }
    - { call: postTransaction, of: $job, amount: '30', divide: in_order }
    - { call: balance, account: $free, gives: { posted: '10.00' } }
    - { call: getTransaction, id: $job, gives: { netPosted: '30.00' } }
    - { call: reverseTransaction, id: $refund, of: $job, share: 1/3, times: 2 }
    - { call: balance, account: $free, gives: { posted: '20.00' } }

  books a clearing once if it precedes its authorization, and locks a freeze:
    - &clearing { call: post, id: $clearing, of: $auth, from: $bank, to: $shop, amount: '40', force: true }
    - { call: transfer, id: $auth, from: $bank, to: $shop, amount: '40', pending: true }
    - *clearing
    - { call: balance, account: $shop, gives: { posted: '40.00' } }
    - { call: update, account: $shop, frozen: all, locked: true }
    - { call: account, account: $shop, gives: { frozen: all, freezeLocked: true } }

  lists accounts by balance:
    - { call: transfer, from: $bank, to: $shop, amount: '70' }
    - { call: transfer, from: $bank, to: $fees, amount: '90' }
    - { call: transfer, from: $fees, to: $bank, amount: '30', pending: true }
    - { call: byBalance, ledger: EUR, prefix: $, floor: '60', gives: { items: [$shop 70.00 70.00, $fees 90.00 60.00] } }
    - { call: byBalance, ledger: EUR, prefix: $, floor: '60.01', gives: { items: [$shop 70.00 70.00] } }

  freezes an account, limits its spending, and forces payments:
    - { call: open, ledger: EUR, accounts: [$card], dailyLimit: '50' }
    - { call: transfer, from: $bank, to: $card, amount: '60' }
    - { call: account, account: $card, gives: { left: [50.00 20 Europe/Berlin] } }
    - { call: transfer, from: $card, to: $shop, amount: '51', gives: { refused: spending_limit_exceeded } }
    - { call: transfer, id: $hold<i>, from: $card, to: $shop, amount: '5', pending: true, times: 3 }
    - { call: update, account: $card, frozen: all, dailyLimit: none }
    - { call: account, account: $card, gives: { frozen: all, left: [] } }
    - { call: transfer, from: $card, to: $shop, amount: '1', gives: { refused: debit_account_frozen } }
    - { call: transfer, from: $bank, to: $card, amount: '1', gives: { refused: credit_account_frozen } }
    - { call: post, id: $tip, of: $hold1, amount: '70', force: true }
    - { call: getTransfer, id: $tip, gives: { force: true } }
    - { call: holds, account: $card, gives: { items: [$hold0, $hold2] } }
    - { call: holds, account: $shop, gives: { items: [] } }
    - { call: accounts, prefix: $, overdrawn: true, gives: { items: [$card] } }
    - {
        call: transaction,
        id: $offline,
        from: $card,
        to: $shop,
        fee: $fees,
        amount: '9',
        force: true,
        returnBalances: true,
        gives: { balances: { $card: -20.00 -30.00, $shop: 79.00 79.00, $fees: 1.00 1.00 } },
      }
    - { call: reverseTransaction, of: $offline, amount: '10', force: true }
    - { call: update, account: $card, frozen: none, dailyLimit: default }
    - { call: transfer, from: $bank, to: $card, amount: '1' }

  bounds a send, labels it, and returns the balances as of a write:
    - &deposit {
        call: transfer,
        id: $in,
        from: $bank,
        to: $shop,
        amount: '30',
        returnBalances: true,
        gives: { balances: { $bank: -30.00 unlimited, $shop: 30.00 30.00 } },
      }
    - { call: transfer, from: $bank, to: $shop, amount: '1', floor: '-30', gives: { refused: condition_failed } }
    - {
        call: send,
        from: $shop,
        to: $fees,
        fee: $bank,
        amount: '21',
        keep: '10',
        gives: { refused: insufficient_funds },
      }
    - {
        call: send,
        id: $out,
        from: $shop,
        to: $fees,
        fee: $bank,
        amount: '20',
        keep: '10',
        max: '2.50',
        returnBalances: true,
        gives: { moved: ['2.50', '17.50'], balances: { $shop: 10.00 10.00 } },
      }
    - *deposit
    - { call: labelTransaction, id: $out, labels: { status: shipped }, gives: { labels: { status: shipped } } }

  recognizes a transaction that another client has made:
    - { call: open, ledger: EUR, accounts: [a, b, c], unlimited: true }
    - { call: transaction, from: a, to: b, fee: c, amount: '2', id: bestellung-für-jörg }
    - { call: transaction, from: a, to: b, fee: c, amount: '2', id: 'URN:UUID:017F22E2-79B0-7CC3-98C4-DC0C0C07398F' }
    - { call: transaction, from: a, to: b, fee: c, amount: '2', id: '{a0eebc999c0b4ef8bb6d6bb9bd380a11}' }
    - { call: transaction, from: a, to: b, fee: c, amount: '2', id: 01arz3ndektsv4rrffq69g5fav }
    - { call: transaction, from: a, to: b, fee: c, amount: '2', id: 0ujtsYcgvSTl8PAuAdqWYSMnLOv }
    - { call: transaction, from: a, to: b, fee: c, amount: '2', id: zzzzzzzzzzzzzzzzzzzzzzzzzzz }
    - { call: balance, account: b, gives: { posted: '12.00' } }

  presents its certificate, and stays away from another cluster:
    - { call: connect, client: certified, credentials: certificate }
    - { call: transfer, client: certified, from: $bank, to: $shop, amount: '1' }
    - { call: connect, client: anonymous, credentials: none, gives: { error: CREDENTIALS_REQUIRED } }
    - {
        call: connect,
        client: other,
        credentials: certificate,
        clusterId: ffffffffffffffffffffffffffffffff,
        timeoutMs: 1000,
        gives: { error: NO_CLUSTER },
      }

  applies nothing twice when responses are lost:
    - { call: createStream, stream: $log }
    - { call: produce, stream: $log, id: first, value: first }
    - { call: transfer, id: $a, from: $bank, to: $shop, amount: '1' }
    - { call: transfer, id: $a, from: $bank, to: $shop, amount: '2', gives: { refused: exists_with_different_amount } }
    - event: responses are lost
    - { call: transfer, from: $bank, to: $shop, amount: '1', as: transfer, gives: { replayed: true } }
    - { call: transaction, from: $bank, to: $shop, fee: $fees, amount: '10', as: order, gives: { replayed: true } }
    - { call: send, from: $bank, to: $shop, fee: $fees, amount: '100', as: send, gives: { replayed: true } }
    - { call: produce, stream: $log, id: second, value: second, as: keyed, gives: { replayed: true } }
    - { call: produce, stream: $log, value: third, as: unkeyed, gives: { error: OUTCOME_UNKNOWN } }
    - { until: { account: $shop }, is: { posted: '102.00' } }
    - { until: { stream: $log }, is: { records: '3' } }
    - event: connections are reset
    - finish: transfer
    - finish: order
    - finish: send
    - finish: keyed
    - finish: unkeyed
    - { call: balance, account: $shop, gives: { posted: '102.00' } }
    - { until: { stream: $log }, is: { records: '3' } }

  does not undo a later freeze when it retries an update:
    - { call: update, account: $shop, frozen: debits }
    - event: responses are lost
    - { call: update, account: $shop, frozen: none, dailyLimit: '5', as: update }
    - { until: { settings: $shop }, is: { spending_limits: { limits: [{ per: day }] } } }
    - freeze: $shop
    - event: connections are reset
    - finish: update
    - { call: account, account: $shop, gives: { frozen: all } }

  tries another node when the leader does not answer:
    - { call: connect, client: impatient, attemptTimeoutMs: 2000 }
    - { call: transaction, client: impatient, from: $bank, to: $shop, fee: $fees, amount: '1' }
    - event: responses of the leader are lost
    - { call: transaction, client: impatient, from: $bank, to: $shop, fee: $fees, amount: '1' }
    - event: connections are reset
    - { call: balance, account: $shop, gives: { posted: '2.00' } }

  retries calls that a quota refuses:
    - { call: transaction, from: $bank, to: $shop, fee: $fees, amount: '1', times: over-quota, as: orders }
    - { call: balance, account: $shop, gives: { posted: <orders>.00 } }

  skips no record in a rebalance:
    - { call: createStream, stream: $log, partitions: 2 }
    - { call: connect, client: first }
    - { call: join, client: first, stream: $log, consumer: $billing, delayMs: 100, as: slow }
    - { call: produce, stream: $log, id: <i>, value: <i>, times: many, as: produced }
    - { received: slow, atLeast: 5 }
    - { call: join, stream: $log, consumer: $billing, as: fast }
    - { received: fast, atLeast: 5 }
    - { call: close, client: first }
    - finish: slow
    - finish: produced
    - { received: [slow, fast], including: <produced> }
    - { until: { stream: $log }, is: { committed: <produced> } }

  gets a record again if its handler fails:
    - { call: createStream, stream: $log }
    - { call: produce, stream: $log, id: <i>, value: <i>, times: 4 }
    - { call: join, stream: $log, consumer: $billing, failAt: '2' }
    - { call: join, stream: $log, consumer: $billing, as: next }
    - { received: next, including: ['2', '3'] }

  sets a stream's retention, and starts a consumer at the end:
    - { call: createStream, stream: $log, retentionMs: 86400000, gives: { retentionMs: 86400000 } }
    - { call: setRetention, stream: $log, retentionMs: 172800000, gives: { retentionMs: 172800000 } }
    - { call: produce, stream: $log, id: old, value: old }
    - { call: join, stream: $log, consumer: $billing, start: latest, as: member }
    - { until: { stream: $log }, is: { committed: '1' } }
    - { call: produce, stream: $log, id: new, value: new }
    - { received: member, exactly: [new] }

  works when only one follower is reachable:
    - event: advertised addresses are unreachable
    - { call: connect, client: far, via: follower }
    - { call: createStream, client: far, stream: $log }
    - { call: join, client: far, stream: $log, consumer: $billing, as: member }
    - { call: produce, client: far, stream: $log, id: <i>, value: <i>, times: 5 }
    - { call: transfer, client: far, from: $bank, to: $shop, amount: '1', times: 5 }
    - { call: balance, client: far, account: $shop, ownWrites: true, gives: { posted: '5.00' } }
    - { received: member, including: 5 }

  lists all pages, and finds the node that has the history:
    - { call: accounts, prefix: $, as: accounts }
    - { received: accounts, including: [$bank, $shop, $fees] }
    - { call: transfer, id: $t<i>, from: $bank, to: $shop, amount: 1<i>, labels: { order: o<i> }, times: 3 }
    - { call: label, id: $t2, labels: { order: o0 } }
    - { until: { history: $shop }, is: {} }
    - { call: statement, account: $shop, gives: { items: ['10.00', '11.00', '12.00'] } }
    - { call: statement, account: $bank, labels: { order: o0 }, gives: { items: ['-10.00', '-12.00'] } }

  reports an expired token, and continues with a new one:
    - { call: transfer, from: $bank, to: $shop, amount: '1' }
    - event: tokens expire
    - { call: transaction, from: $bank, to: $shop, fee: $fees, amount: '1', gives: { error: CREDENTIALS_INVALID } }
    - event: tokens are renewed
    - { call: transfer, from: $bank, to: $shop, amount: '1' }
    - { call: createStream, stream: $log }
    - { call: consume, stream: $log, as: reader }
    - { call: join, stream: $log, consumer: $billing, as: member }
    - { call: produce, stream: $log, id: <i>, value: <i>, times: many, as: produced }
    - { received: member, atLeast: 1 }
    - event: tokens are renewed in advance
    - event: tokens expire
    - finish: produced
    - { received: reader, exactly: <produced> }
    - { received: member, including: <produced> }
    - { call: balance, account: $shop, gives: { posted: '2.00' } }

  # The node is not restarted, so this scenario comes last.
  pays once and skips no record when the leader is killed:
    - { call: createStream, stream: $log }
    - { call: consume, stream: $log, as: reader }
    - { call: join, stream: $log, consumer: $billing, as: member }
    - { call: watch, account: $shop, as: balances }
    - { call: transfer, from: $bank, to: $shop, amount: '1', times: many, as: payments }
    - { call: produce, stream: $log, id: <i>, value: <i>, times: many, as: produced }
    - { received: member, atLeast: 5 }
    - { received: balances, atLeast: 3 }
    - event: the leader is killed
    - { call: transfer, from: $bank, to: $fees, amount: '1' }
    - event: connections are reset
    - finish: payments
    - finish: produced
    - { call: balance, account: $shop, gives: { posted: <payments>.00 } }
    - { received: balances, last: <payments>.00 }
    - { received: reader, exactly: <produced> }
    - { received: member, including: <produced> }
