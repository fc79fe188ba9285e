ledger: EUR
strict: true
accounts:
  - { pattern: bank, type: asset, auto_open: true, min_balance: none }
  - { pattern: 'customers:*', type: liability, auto_open: true }
  - { pattern: 'sellers:*', type: liability, auto_open: true }
  - { pattern: fees, type: income, auto_open: true }
