ledger: EUR
strict: true
accounts:
  - { pattern: 'bank:eur', type: asset, auto_open: true, min_balance: none }
  - { pattern: 'scheme:eur', type: liability, auto_open: true, min_balance: none }
  - { pattern: 'wallets:*', type: liability, auto_open: true }
  # Merchants have a credit line, which a payout must not include.
  - { pattern: 'merchants:*', type: liability, auto_open: true, min_balance: '-1000' }
  - { pattern: 'income:fees', type: income, auto_open: true }
  - { pattern: 'expenses:interest', type: expense, auto_open: true, min_balance: none }
