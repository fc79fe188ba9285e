ledger: EUR
strict: true
accounts:
  - { pattern: 'bank:eur', type: asset, auto_open: true, min_balance: none }
  - { pattern: 'customers:*:cash', type: liability, auto_open: true }
  - { pattern: 'customers:*:bonus', type: liability, auto_open: true }
  - { pattern: 'sellers:*:payable', type: liability, auto_open: true }
  - { pattern: 'reserves', type: liability, auto_open: true }
  - { pattern: 'tax:payable', type: liability, auto_open: true }
  - { pattern: 'income:fees', type: income, auto_open: true }
  - { pattern: 'expenses:*', type: expense, auto_open: true, min_balance: none }
