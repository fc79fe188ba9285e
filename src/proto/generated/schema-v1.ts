// Generated from proto by `npm run generate`. Do not edit.

/** The published definitions in the JSON format of protobuf.js. */
export const SCHEMA: object = {
  nested: {
    log: {
      nested: {
        v1: {
          options: {"go_package":"ledger-node/log/v1;logv1","java_multiple_files":true,"java_package":"ledgernode.log.v1"},
          nested: {
            Log: {
              methods: {
                Produce: {"requestType":"ProduceRequest","responseType":"ProduceResponse"},
                Consume: {"requestType":"ConsumeRequest","responseType":"ConsumeResponse"},
                ProduceStream: {"requestType":"ProduceRequest","requestStream":true,"responseType":"ProduceResponse","responseStream":true},
                ConsumeStream: {"requestType":"ConsumeRequest","responseType":"ConsumeResponse","responseStream":true},
                GetServers: {"requestType":"GetServersRequest","responseType":"GetServersResponse"},
                CreateStream: {"requestType":"CreateStreamRequest","responseType":"CreateStreamResponse"},
                SetStreamRetention: {"requestType":"SetStreamRetentionRequest","responseType":"SetStreamRetentionResponse"},
                ListStreams: {"requestType":"ListStreamsRequest","responseType":"ListStreamsResponse"},
                DescribeStream: {"requestType":"DescribeStreamRequest","responseType":"DescribeStreamResponse"},
                DeleteStream: {"requestType":"DeleteStreamRequest","responseType":"DeleteStreamResponse"},
                JoinConsumer: {"requestType":"JoinConsumerRequest","requestStream":true,"responseType":"JoinConsumerResponse","responseStream":true},
                ResetConsumer: {"requestType":"ResetConsumerRequest","responseType":"ResetConsumerResponse"},
                UpdateConsumer: {"requestType":"UpdateConsumerRequest","responseType":"UpdateConsumerResponse"},
                DeleteConsumer: {"requestType":"DeleteConsumerRequest","responseType":"DeleteConsumerResponse"},
                CreateWebhook: {"requestType":"CreateWebhookRequest","responseType":"CreateWebhookResponse"},
                ListWebhooks: {"requestType":"ListWebhooksRequest","responseType":"ListWebhooksResponse"},
                UpdateWebhook: {"requestType":"UpdateWebhookRequest","responseType":"UpdateWebhookResponse"},
                DeleteWebhook: {"requestType":"DeleteWebhookRequest","responseType":"DeleteWebhookResponse"},
                PauseWebhook: {"requestType":"PauseWebhookRequest","responseType":"PauseWebhookResponse"},
                ResumeWebhook: {"requestType":"ResumeWebhookRequest","responseType":"ResumeWebhookResponse"},
                RotateWebhookSecret: {"requestType":"RotateWebhookSecretRequest","responseType":"RotateWebhookSecretResponse"},
              },
            },
            Record: {
              fields: {
                value: {"type":"bytes","id":1},
                offset: {"type":"uint64","id":2},
                term: {"type":"uint64","id":3},
                type: {"type":"uint32","id":4},
                timestamp: {"type":"uint64","id":5},
                subject: {"type":"string","id":6},
                key: {"type":"bytes","id":7},
              },
            },
            ProduceRequest: {
              oneofs: {
                _partition: {
                  oneof: ["partition"],
                },
              },
              fields: {
                record: {"type":"Record","id":1},
                stream: {"type":"string","id":2},
                partition: {"type":"uint32","id":3,"options":{"proto3_optional":true}},
                producer_id: {"type":"uint64","id":4},
                producer_epoch: {"type":"uint32","id":5},
                sequence: {"type":"uint64","id":6},
                idempotency_key: {"type":"string","id":7},
              },
            },
            ProduceResponse: {
              fields: {
                offset: {"type":"uint64","id":1},
                partition: {"type":"uint32","id":2},
                replayed: {"type":"bool","id":3},
              },
            },
            ConsumeRequest: {
              oneofs: {
                _partition: {
                  oneof: ["partition"],
                },
                _stream_created_at: {
                  oneof: ["stream_created_at"],
                },
                _cluster_id: {
                  oneof: ["cluster_id"],
                },
              },
              fields: {
                offset: {"type":"uint64","id":1},
                filter: {"type":"RecordFilter","id":2},
                stream: {"type":"string","id":3},
                partition: {"type":"uint32","id":4,"options":{"proto3_optional":true}},
                max_records: {"type":"uint32","id":80},
                stream_created_at: {"type":"uint64","id":81,"options":{"proto3_optional":true}},
                cluster_id: {"type":"string","id":82,"options":{"proto3_optional":true}},
              },
            },
            RecordFilter: {
              fields: {
                types: {"rule":"repeated","type":"uint32","id":1},
                commands: {"rule":"repeated","type":"string","id":2},
                ledgers: {"rule":"repeated","type":"string","id":3},
                accounts: {"rule":"repeated","type":"string","id":4},
                handles: {"rule":"repeated","type":"uint64","id":5},
                results: {"rule":"repeated","type":"string","id":6},
                event_types: {"rule":"repeated","type":"string","id":7},
              },
              reserved: [[20,20],[21,21]],
            },
            ConsumeResponse: {
              fields: {
                record: {"type":"Record","id":2},
                next_offset: {"type":"uint64","id":3},
                records: {"rule":"repeated","type":"Record","id":80},
                stream_created_at: {"type":"uint64","id":81},
                cluster_id: {"type":"string","id":82},
              },
            },
            GetServersRequest: {
              fields: {
                confirm_rules: {"type":"bool","id":120},
              },
            },
            GetServersResponse: {
              fields: {
                servers: {"rule":"repeated","type":"Server","id":1},
                ledger_partitions: {"type":"uint32","id":30},
                placement_keys: {"type":"bool","id":70},
                places_ids: {"type":"bool","id":71},
                partition_leaders: {"rule":"repeated","type":"string","id":110},
                first_partition_empty: {"type":"bool","id":111},
                rules_version: {"type":"uint32","id":120},
              },
            },
            Server: {
              fields: {
                id: {"type":"string","id":1},
                rpc_addr: {"type":"string","id":2},
                is_leader: {"type":"bool","id":3},
              },
            },
            Stream: {
              fields: {
                name: {"type":"string","id":1},
                partitions: {"type":"uint32","id":2},
                created_at: {"type":"uint64","id":3},
                retention_bytes: {"type":"uint64","id":4},
                retention_ms: {"type":"uint64","id":5},
              },
            },
            CreateStreamRequest: {
              fields: {
                name: {"type":"string","id":1},
                partitions: {"type":"uint32","id":2},
                retention_bytes: {"type":"uint64","id":3},
                retention_ms: {"type":"uint64","id":4},
              },
            },
            CreateStreamResponse: {
              fields: {
                stream: {"type":"Stream","id":1},
              },
            },
            SetStreamRetentionRequest: {
              fields: {
                name: {"type":"string","id":1},
                retention_bytes: {"type":"uint64","id":2},
                retention_ms: {"type":"uint64","id":3},
                no_retention_bytes: {"type":"bool","id":4},
                no_retention_ms: {"type":"bool","id":5},
              },
            },
            SetStreamRetentionResponse: {
              fields: {
                stream: {"type":"Stream","id":1},
              },
            },
            ListStreamsRequest: {
              fields: {
              },
            },
            ListStreamsResponse: {
              fields: {
                streams: {"rule":"repeated","type":"Stream","id":1},
              },
            },
            DescribeStreamRequest: {
              fields: {
                name: {"type":"string","id":1},
              },
            },
            DescribeStreamResponse: {
              fields: {
                stream: {"type":"Stream","id":1},
                partitions: {"rule":"repeated","type":"StreamPartition","id":2},
                positions: {"rule":"repeated","type":"ConsumerPosition","id":3},
                consumers: {"rule":"repeated","type":"Consumer","id":4},
              },
            },
            Consumer: {
              oneofs: {
                _max_age_ms: {
                  oneof: ["max_age_ms"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                filter: {"type":"RecordFilter","id":2},
                max_age_ms: {"type":"uint64","id":3,"options":{"proto3_optional":true}},
                oldest_unprocessed_age_ms: {"type":"uint64","id":4},
                members: {"rule":"repeated","type":"ConsumerMember","id":5},
              },
            },
            ConsumerMember: {
              fields: {
                id: {"type":"string","id":1},
                node: {"type":"string","id":2},
                partitions: {"rule":"repeated","type":"uint32","id":3},
              },
            },
            StreamPartition: {
              fields: {
                partition: {"type":"uint32","id":1},
                group: {"type":"uint32","id":2},
                leader: {"type":"string","id":3},
                members: {"rule":"repeated","type":"string","id":4},
                first_offset: {"type":"uint64","id":5},
                next_offset: {"type":"uint64","id":6},
              },
            },
            ConsumerPosition: {
              fields: {
                consumer: {"type":"string","id":1},
                partition: {"type":"uint32","id":2},
                next_offset: {"type":"uint64","id":3},
                lag: {"type":"uint64","id":4},
              },
            },
            DeleteStreamRequest: {
              fields: {
                name: {"type":"string","id":1},
              },
            },
            DeleteStreamResponse: {
              fields: {
              },
            },
            JoinConsumerRequest: {
              oneofs: {
                _start_time: {
                  oneof: ["start_time"],
                },
              },
              fields: {
                consumer: {"type":"string","id":1},
                stream: {"type":"string","id":2},
                done: {"rule":"repeated","type":"PartitionPosition","id":3},
                processing_timeout_ms: {"type":"uint32","id":4},
                confirms_assignments: {"type":"bool","id":5},
                confirmed_assignment: {"type":"uint32","id":6},
                start: {"type":"string","id":7},
                start_time: {"type":"uint64","id":8,"options":{"proto3_optional":true}},
                filter: {"type":"RecordFilter","id":9},
              },
            },
            PartitionPosition: {
              fields: {
                partition: {"type":"uint32","id":1},
                next_offset: {"type":"uint64","id":2},
              },
            },
            JoinConsumerResponse: {
              fields: {
                record: {"type":"Record","id":1},
                partition: {"type":"uint32","id":2},
                assigned: {"rule":"repeated","type":"PartitionPosition","id":3},
                assignment_number: {"type":"uint32","id":4},
                supports_start: {"type":"bool","id":5},
              },
            },
            ResetConsumerRequest: {
              oneofs: {
                _partition: {
                  oneof: ["partition"],
                },
                _offset: {
                  oneof: ["offset"],
                },
                _time: {
                  oneof: ["time"],
                },
              },
              fields: {
                consumer: {"type":"string","id":1},
                stream: {"type":"string","id":2},
                partition: {"type":"uint32","id":3,"options":{"proto3_optional":true}},
                to: {"type":"string","id":4},
                offset: {"type":"uint64","id":5,"options":{"proto3_optional":true}},
                time: {"type":"uint64","id":6,"options":{"proto3_optional":true}},
              },
            },
            ResetConsumerResponse: {
              fields: {
                positions: {"rule":"repeated","type":"ConsumerPosition","id":1},
              },
            },
            UpdateConsumerRequest: {
              oneofs: {
                _max_age_ms: {
                  oneof: ["max_age_ms"],
                },
              },
              fields: {
                consumer: {"type":"string","id":1},
                stream: {"type":"string","id":2},
                filter: {"type":"RecordFilter","id":3},
                max_age_ms: {"type":"uint64","id":4,"options":{"proto3_optional":true}},
                default_max_age: {"type":"bool","id":5},
                clear_filter: {"rule":"repeated","type":"string","id":6},
                all_records: {"type":"bool","id":7},
              },
            },
            UpdateConsumerResponse: {
              fields: {
              },
            },
            DeleteConsumerRequest: {
              fields: {
                consumer: {"type":"string","id":1},
                stream: {"type":"string","id":2},
              },
            },
            DeleteConsumerResponse: {
              fields: {
              },
            },
            CreateWebhookRequest: {
              oneofs: {
                _from: {
                  oneof: ["from"],
                },
                _batch_size: {
                  oneof: ["batch_size"],
                },
                _concurrency: {
                  oneof: ["concurrency"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                url: {"type":"string","id":2},
                filter: {"type":"RecordFilter","id":3},
                from: {"type":"uint64","id":4,"options":{"proto3_optional":true}},
                batch_size: {"type":"uint32","id":20,"options":{"proto3_optional":true}},
                concurrency: {"type":"uint32","id":21,"options":{"proto3_optional":true}},
              },
            },
            CreateWebhookResponse: {
              fields: {
                secret: {"type":"string","id":1},
              },
              reserved: [[2,2]],
            },
            ListWebhooksRequest: {
              fields: {
                full_urls: {"type":"bool","id":1},
              },
            },
            ListWebhooksResponse: {
              fields: {
                webhooks: {"rule":"repeated","type":"Webhook","id":1},
              },
            },
            Webhook: {
              oneofs: {
                _batch_size: {
                  oneof: ["batch_size"],
                },
                _concurrency: {
                  oneof: ["concurrency"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                url: {"type":"string","id":2},
                filter: {"type":"RecordFilter","id":3},
                state: {"type":"string","id":4},
                reason: {"type":"string","id":5},
                since: {"type":"uint64","id":6},
                next_offset: {"type":"uint64","id":7},
                lag: {"type":"uint64","id":8},
                created_at: {"type":"uint64","id":9},
                created_by: {"type":"string","id":10},
                next_offsets: {"rule":"repeated","type":"uint64","id":11},
                batch_size: {"type":"uint32","id":20,"options":{"proto3_optional":true}},
                concurrency: {"type":"uint32","id":21,"options":{"proto3_optional":true}},
              },
              reserved: [[22,22]],
            },
            UpdateWebhookRequest: {
              oneofs: {
                _url: {
                  oneof: ["url"],
                },
                _batch_size: {
                  oneof: ["batch_size"],
                },
                _concurrency: {
                  oneof: ["concurrency"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                url: {"type":"string","id":2,"options":{"proto3_optional":true}},
                filter: {"type":"RecordFilter","id":3},
                clear_filter: {"rule":"repeated","type":"string","id":4},
                batch_size: {"type":"uint32","id":20,"options":{"proto3_optional":true}},
                concurrency: {"type":"uint32","id":21,"options":{"proto3_optional":true}},
              },
            },
            UpdateWebhookResponse: {
              fields: {
              },
              reserved: [[1,1]],
            },
            DeleteWebhookRequest: {
              fields: {
                name: {"type":"string","id":1},
              },
            },
            DeleteWebhookResponse: {
              fields: {
                dropped: {"type":"uint64","id":1},
                dropped_is_complete: {"type":"bool","id":2},
              },
            },
            PauseWebhookRequest: {
              fields: {
                name: {"type":"string","id":1},
              },
            },
            PauseWebhookResponse: {
              fields: {
              },
            },
            ResumeWebhookRequest: {
              fields: {
                name: {"type":"string","id":1},
              },
            },
            ResumeWebhookResponse: {
              fields: {
              },
            },
            RotateWebhookSecretRequest: {
              oneofs: {
                _overlap_ms: {
                  oneof: ["overlap_ms"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                overlap_ms: {"type":"uint64","id":2,"options":{"proto3_optional":true}},
              },
            },
            RotateWebhookSecretResponse: {
              fields: {
                secret: {"type":"string","id":1},
              },
            },
          },
        },
      },
    },
    ledger: {
      nested: {
        v1: {
          options: {"go_package":"ledger-node/ledger/v1;ledgerv1","java_multiple_files":true,"java_package":"ledgernode.ledger.v1"},
          nested: {
            Ledger: {
              methods: {
                CreateLedgers: {"requestType":"CreateLedgersRequest","responseType":"CreateLedgersResponse"},
                OpenAccounts: {"requestType":"OpenAccountsRequest","responseType":"OpenAccountsResponse"},
                UpdateAccounts: {"requestType":"UpdateAccountsRequest","responseType":"UpdateAccountsResponse"},
                CreateTransfers: {"requestType":"CreateTransfersRequest","responseType":"CreateTransfersResponse"},
                DryRun: {"requestType":"DryRunRequest","responseType":"DryRunResponse"},
                DryRunStream: {"requestType":"DryRunRequest","requestStream":true,"responseType":"DryRunResponse","responseStream":true},
                GetAccount: {"requestType":"GetAccountRequest","responseType":"GetAccountResponse"},
                GetBalance: {"requestType":"GetBalanceRequest","responseType":"GetBalanceResponse"},
                GetBalances: {"requestType":"GetBalancesRequest","responseType":"GetBalancesResponse"},
                GetTransfer: {"requestType":"GetTransferRequest","responseType":"GetTransferResponse"},
                ListAccounts: {"requestType":"ListAccountsRequest","responseType":"ListAccountsResponse"},
                GetProof: {"requestType":"GetProofRequest","responseType":"GetProofResponse"},
                GetHead: {"requestType":"GetHeadRequest","responseType":"SignedHead"},
                GetCheckpoint: {"requestType":"GetCheckpointRequest","responseType":"GetCheckpointResponse"},
                GetConsistencyProof: {"requestType":"GetConsistencyProofRequest","responseType":"GetConsistencyProofResponse"},
                ListTransfers: {"requestType":"ListTransfersRequest","responseType":"ListTransfersResponse"},
                ListTransfersWithSubaccounts: {"requestType":"ListTransfersRequest","responseType":"ListTransfersResponse"},
                ListSagas: {"requestType":"ListSagasRequest","responseType":"ListSagasResponse"},
                WatchBalances: {"requestType":"WatchBalancesRequest","responseType":"WatchBalancesResponse","responseStream":true},
                SubmitBatches: {"requestType":"SubmitBatchRequest","requestStream":true,"responseType":"SubmitBatchResponse","responseStream":true},
                BatchCalls: {"requestType":"BatchCallsRequest","requestStream":true,"responseType":"BatchCallsResponse","responseStream":true},
                Send: {"requestType":"SendRequest","responseType":"TransactionResponse"},
                PostTransaction: {"requestType":"FollowUpRequest","responseType":"TransactionResponse"},
                VoidTransaction: {"requestType":"FollowUpRequest","responseType":"TransactionResponse"},
                ReverseTransaction: {"requestType":"FollowUpRequest","responseType":"TransactionResponse"},
                Settle: {"requestType":"SettleRequest","responseType":"SettleResponse"},
                GetTransaction: {"requestType":"GetTransactionRequest","responseType":"GetTransactionResponse"},
                LabelTransfer: {"requestType":"LabelTransferRequest","responseType":"GetTransferResponse"},
                LabelTransaction: {"requestType":"LabelTransferRequest","responseType":"GetTransactionResponse"},
                ListHolds: {"requestType":"ListHoldsRequest","responseType":"ListHoldsResponse"},
              },
            },
            Rounding: {
              values: {
                ROUNDING_REJECT: 0,
                ROUNDING_HALF_UP: 1,
              },
            },
            ConsistencyLevel: {
              values: {
                LINEARIZABLE: 0,
                AT_LEAST: 1,
                STALE: 2,
              },
            },
            Consistency: {
              fields: {
                level: {"type":"ConsistencyLevel","id":1},
                token: {"type":"string","id":2},
                max_staleness_ms: {"type":"uint64","id":3},
              },
            },
            ReadPosition: {
              fields: {
                token: {"type":"string","id":1},
                offset: {"type":"int64","id":2},
              },
            },
            LedgerSpec: {
              oneofs: {
                _default_min_balance: {
                  oneof: ["default_min_balance"],
                },
                _default_max_balance: {
                  oneof: ["default_max_balance"],
                },
              },
              fields: {
                code: {"type":"string","id":1},
                scale: {"type":"uint32","id":2},
                auto_open: {"type":"bool","id":3},
                rounding: {"type":"Rounding","id":4},
                default_min_balance: {"type":"string","id":5,"options":{"proto3_optional":true}},
                default_no_min_balance: {"type":"bool","id":6},
                default_max_balance: {"type":"string","id":7,"options":{"proto3_optional":true}},
                time_zone: {"type":"string","id":8},
              },
            },
            CreateLedgersRequest: {
              fields: {
                ledgers: {"rule":"repeated","type":"LedgerSpec","id":1},
              },
            },
            CreateLedgersResponse: {
              fields: {
                results: {"rule":"repeated","type":"ItemResult","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            AccountSpec: {
              oneofs: {
                _min_balance: {
                  oneof: ["min_balance"],
                },
                _max_balance: {
                  oneof: ["max_balance"],
                },
                _grant: {
                  oneof: ["grant"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                min_balance: {"type":"string","id":3,"options":{"proto3_optional":true}},
                no_min_balance: {"type":"bool","id":4},
                max_balance: {"type":"string","id":5,"options":{"proto3_optional":true}},
                user_data: {"type":"uint64","id":6},
                metadata: {"type":"bytes","id":7},
                imported_time: {"type":"uint64","id":8},
                labels: {"rule":"repeated","type":"Label","id":40},
                spending_limits: {"type":"SpendingLimits","id":41},
                grant: {"type":"GrantTerms","id":42,"options":{"proto3_optional":true}},
                replace_limits: {"type":"bool","id":43},
              },
            },
            GrantTerms: {
              oneofs: {
                _priority: {
                  oneof: ["priority"],
                },
              },
              fields: {
                of: {"type":"string","id":1},
                expires_at: {"type":"uint64","id":2},
                priority: {"type":"uint32","id":3,"options":{"proto3_optional":true}},
              },
            },
            SpendingLimits: {
              fields: {
                limits: {"rule":"repeated","type":"SpendingLimit","id":1},
                from_chart: {"type":"bool","id":2},
              },
            },
            SpendingLimit: {
              oneofs: {
                _amount: {
                  oneof: ["amount"],
                },
                _count: {
                  oneof: ["count"],
                },
                _amount_left: {
                  oneof: ["amount_left"],
                },
                _count_left: {
                  oneof: ["count_left"],
                },
                _resets_at: {
                  oneof: ["resets_at"],
                },
              },
              fields: {
                amount: {"type":"string","id":1,"options":{"proto3_optional":true}},
                count: {"type":"uint32","id":2,"options":{"proto3_optional":true}},
                per: {"type":"string","id":3},
                time_zone: {"type":"string","id":4},
                amount_left: {"type":"string","id":5,"options":{"proto3_optional":true}},
                count_left: {"type":"uint32","id":6,"options":{"proto3_optional":true}},
                resets_at: {"type":"uint64","id":7,"options":{"proto3_optional":true}},
              },
            },
            OpenAccountsRequest: {
              fields: {
                accounts: {"rule":"repeated","type":"AccountSpec","id":1},
              },
            },
            OpenAccountsResponse: {
              fields: {
                results: {"rule":"repeated","type":"OpenAccountResult","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            OpenAccountResult: {
              fields: {
                result: {"type":"ItemResult","id":1},
                handle: {"type":"uint64","id":2},
              },
            },
            LimitChange: {
              values: {
                LIMIT_KEEP: 0,
                LIMIT_NONE: 1,
                LIMIT_SET: 2,
                LIMIT_LEDGER_DEFAULT: 3,
              },
            },
            AccountUpdate: {
              oneofs: {
                _closed: {
                  oneof: ["closed"],
                },
                _frozen: {
                  oneof: ["frozen"],
                },
                _locked: {
                  oneof: ["locked"],
                },
                _unfreeze: {
                  oneof: ["unfreeze"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                handle: {"type":"uint64","id":2},
                min_change: {"type":"LimitChange","id":3},
                min_balance: {"type":"string","id":4},
                max_change: {"type":"LimitChange","id":5},
                max_balance: {"type":"string","id":6},
                closed: {"type":"bool","id":7,"options":{"proto3_optional":true}},
                labels: {"rule":"repeated","type":"Label","id":40},
                delete_labels: {"rule":"repeated","type":"string","id":41},
                frozen: {"type":"string","id":42,"options":{"proto3_optional":true}},
                spending_limits: {"type":"SpendingLimits","id":43},
                locked: {"type":"bool","id":44,"options":{"proto3_optional":true}},
                unfreeze: {"type":"string","id":45,"options":{"proto3_optional":true}},
                replace_limits: {"type":"bool","id":46},
              },
            },
            UpdateAccountsRequest: {
              fields: {
                accounts: {"rule":"repeated","type":"AccountUpdate","id":1},
              },
            },
            UpdateAccountsResponse: {
              fields: {
                results: {"rule":"repeated","type":"ItemResult","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            ItemResult: {
              fields: {
                result: {"type":"string","id":1},
                message: {"type":"string","id":2},
                offset: {"type":"int64","id":3},
                timestamp: {"type":"uint64","id":4},
                replayed: {"type":"bool","id":5},
              },
            },
            TransferKind: {
              values: {
                PLAIN: 0,
                PENDING: 1,
                POST: 2,
                VOID: 3,
                EXPIRY: 4,
                ADJUST: 5,
              },
            },
            Transfer: {
              oneofs: {
                _amount: {
                  oneof: ["amount"],
                },
                _whole_transaction: {
                  oneof: ["whole_transaction"],
                },
              },
              fields: {
                id: {"type":"string","id":1},
                debit_account: {"type":"string","id":2},
                credit_account: {"type":"string","id":3},
                amount: {"type":"string","id":4,"options":{"proto3_optional":true}},
                ledger: {"type":"string","id":5},
                code: {"type":"uint32","id":6},
                user_data: {"type":"uint64","id":7},
                metadata: {"type":"bytes","id":8},
                debit_handle: {"type":"uint64","id":9},
                credit_handle: {"type":"uint64","id":10},
                kind: {"type":"TransferKind","id":11},
                pending_id: {"type":"string","id":12},
                timeout_ms: {"type":"uint64","id":13},
                balancing: {"type":"bool","id":14},
                reverses: {"type":"string","id":15},
                effective_time: {"type":"uint64","id":16},
                imported_time: {"type":"uint64","id":17},
                group: {"type":"string","id":18},
                labels: {"rule":"repeated","type":"Label","id":40},
                conditions: {"rule":"repeated","type":"Condition","id":41},
                keep_rest: {"type":"bool","id":42},
                group_conditions: {"rule":"repeated","type":"Condition","id":43},
                force: {"type":"bool","id":44},
                return_balances: {"type":"bool","id":45},
                whole_transaction: {"type":"bool","id":46,"options":{"proto3_optional":true}},
              },
            },
            CreateTransfersRequest: {
              fields: {
                transfers: {"rule":"repeated","type":"Transfer","id":1},
              },
            },
            TransferResult: {
              oneofs: {
                _stored_id: {
                  oneof: ["stored_id"],
                },
              },
              fields: {
                result: {"type":"ItemResult","id":1},
                amount_moved: {"type":"string","id":2},
                amount_held: {"type":"string","id":3},
                balances: {"rule":"repeated","type":"Balance","id":4},
                stored_id: {"type":"string","id":5,"options":{"proto3_optional":true}},
              },
            },
            GroupResult: {
              fields: {
                group: {"type":"string","id":1},
                result: {"type":"ItemResult","id":2},
                first: {"type":"uint32","id":3},
                count: {"type":"uint32","id":4},
                failed: {"type":"int32","id":5},
              },
            },
            CreateTransfersResponse: {
              fields: {
                results: {"rule":"repeated","type":"TransferResult","id":1},
                position: {"type":"ReadPosition","id":2},
                groups: {"rule":"repeated","type":"GroupResult","id":3},
              },
            },
            DryRunRequest: {
              fields: {
                accounts: {"rule":"repeated","type":"AccountSpec","id":1},
                transfers: {"rule":"repeated","type":"Transfer","id":2},
                consistency: {"type":"Consistency","id":3},
              },
            },
            DryRunResponse: {
              fields: {
                accounts: {"rule":"repeated","type":"OpenAccountResult","id":1},
                transfers: {"rule":"repeated","type":"TransferResult","id":2},
                groups: {"rule":"repeated","type":"GroupResult","id":3},
                balances: {"rule":"repeated","type":"Balance","id":4},
                position: {"type":"ReadPosition","id":5},
                error: {"type":"BatchError","id":6},
              },
            },
            Account: {
              oneofs: {
                _min_balance: {
                  oneof: ["min_balance"],
                },
                _max_balance: {
                  oneof: ["max_balance"],
                },
                _frozen: {
                  oneof: ["frozen"],
                },
                _freeze_locked: {
                  oneof: ["freeze_locked"],
                },
                _limits_locked: {
                  oneof: ["limits_locked"],
                },
                _grant: {
                  oneof: ["grant"],
                },
                _grant_expired: {
                  oneof: ["grant_expired"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                handle: {"type":"uint64","id":2},
                ledger: {"type":"string","id":3},
                min_balance: {"type":"string","id":4,"options":{"proto3_optional":true}},
                max_balance: {"type":"string","id":5,"options":{"proto3_optional":true}},
                closed: {"type":"bool","id":6},
                user_data: {"type":"uint64","id":7},
                metadata: {"type":"bytes","id":8},
                opened_at: {"type":"uint64","id":9},
                imported_time: {"type":"uint64","id":10},
                labels: {"rule":"repeated","type":"Label","id":40},
                frozen: {"type":"string","id":41,"options":{"proto3_optional":true}},
                spending_limits: {"type":"SpendingLimits","id":42},
                freeze_locked: {"type":"bool","id":43,"options":{"proto3_optional":true}},
                limits_locked: {"type":"bool","id":44,"options":{"proto3_optional":true}},
                grant: {"type":"GrantTerms","id":45,"options":{"proto3_optional":true}},
                grant_expired: {"type":"bool","id":46,"options":{"proto3_optional":true}},
              },
            },
            Balance: {
              oneofs: {
                _available: {
                  oneof: ["available"],
                },
                _spendable: {
                  oneof: ["spendable"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                debits_posted: {"type":"string","id":3},
                credits_posted: {"type":"string","id":4},
                debits_pending: {"type":"string","id":5},
                credits_pending: {"type":"string","id":6},
                posted: {"type":"string","id":7},
                available: {"type":"string","id":8,"options":{"proto3_optional":true}},
                version: {"type":"uint64","id":9},
                handle: {"type":"uint64","id":10},
                spendable: {"type":"string","id":11,"options":{"proto3_optional":true}},
              },
            },
            GetAccountRequest: {
              fields: {
                name: {"type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
              },
            },
            GetAccountResponse: {
              oneofs: {
                _late_changes: {
                  oneof: ["late_changes"],
                },
              },
              fields: {
                account: {"type":"Account","id":1},
                balance: {"type":"Balance","id":2},
                position: {"type":"ReadPosition","id":3},
                funds: {"type":"Funds","id":4},
                late_changes: {"type":"LateChanges","id":5,"options":{"proto3_optional":true}},
              },
            },
            LateChanges: {
              fields: {
                changes: {"rule":"repeated","type":"LateChange","id":1},
              },
            },
            LateChange: {
              fields: {
                effective_time: {"type":"uint64","id":1},
                change: {"type":"string","id":2},
              },
            },
            TimeBasis: {
              values: {
                BY_POSTING: 0,
                BY_EFFECT: 1,
              },
            },
            PointInTime: {
              oneofs: {
                _offset: {
                  oneof: ["offset"],
                },
                _time: {
                  oneof: ["time"],
                },
                _by: {
                  oneof: ["by"],
                },
                _before: {
                  oneof: ["before"],
                },
              },
              fields: {
                offset: {"type":"int64","id":1,"options":{"proto3_optional":true}},
                time: {"type":"uint64","id":2,"options":{"proto3_optional":true}},
                by: {"type":"TimeBasis","id":3,"options":{"proto3_optional":true}},
                before: {"type":"uint64","id":4,"options":{"proto3_optional":true}},
              },
            },
            GetBalanceRequest: {
              oneofs: {
                _grants: {
                  oneof: ["grants"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
                at: {"type":"PointInTime","id":3},
                grants: {"type":"bool","id":4,"options":{"proto3_optional":true}},
              },
            },
            GetBalanceResponse: {
              fields: {
                balance: {"type":"Balance","id":1},
                position: {"type":"ReadPosition","id":2},
                grants: {"rule":"repeated","type":"GrantBalance","id":3},
              },
            },
            GrantBalance: {
              fields: {
                account: {"type":"string","id":1},
                expires_at: {"type":"uint64","id":2},
                priority: {"type":"uint32","id":3},
                posted: {"type":"string","id":4},
                spendable: {"type":"string","id":5},
              },
            },
            GetBalancesRequest: {
              fields: {
                accounts: {"rule":"repeated","type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
              },
            },
            GetBalancesResponse: {
              fields: {
                balances: {"rule":"repeated","type":"Balance","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            GetProofRequest: {
              fields: {
                id: {"type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
                whole_batch: {"type":"bool","id":3},
              },
            },
            GetProofResponse: {
              fields: {
                id: {"type":"string","id":1},
                batch: {"type":"bytes","id":2},
                record: {"type":"uint32","id":3},
                outcomes: {"type":"bytes","id":4},
                path: {"rule":"repeated","type":"bytes","id":5},
                head: {"type":"SignedHead","id":6},
              },
            },
            GetHeadRequest: {
              fields: {
                partition: {"type":"uint32","id":1},
                node_name: {"type":"string","id":2},
              },
            },
            SignedHead: {
              fields: {
                cluster_id: {"type":"string","id":1},
                node_id: {"type":"string","id":2},
                group: {"type":"uint32","id":3},
                size: {"type":"uint64","id":4},
                root: {"type":"bytes","id":5},
                next_offset: {"type":"uint64","id":6},
                time: {"type":"uint64","id":7},
                public_key: {"type":"bytes","id":8},
                signature: {"type":"bytes","id":9},
              },
            },
            GetCheckpointRequest: {
              fields: {
                partition: {"type":"uint32","id":1},
                node_name: {"type":"string","id":2},
              },
            },
            GetCheckpointResponse: {
              fields: {
                checkpoint: {"type":"string","id":1},
              },
            },
            GetConsistencyProofRequest: {
              fields: {
                from_size: {"type":"uint64","id":1},
                to_size: {"type":"uint64","id":2},
                consistency: {"type":"Consistency","id":3},
                partition: {"type":"uint32","id":4},
              },
            },
            GetConsistencyProofResponse: {
              fields: {
                path: {"rule":"repeated","type":"bytes","id":1},
                head: {"type":"SignedHead","id":2},
              },
            },
            WatchBalancesRequest: {
              fields: {
                accounts: {"rule":"repeated","type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
              },
            },
            WatchBalancesResponse: {
              fields: {
                balances: {"rule":"repeated","type":"Balance","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            ListSagasRequest: {
              oneofs: {
                _id: {
                  oneof: ["id"],
                },
              },
              fields: {
                partition: {"type":"uint32","id":1},
                id: {"type":"string","id":2,"options":{"proto3_optional":true}},
                consistency: {"type":"Consistency","id":3},
              },
            },
            ListSagasResponse: {
              fields: {
                sagas: {"rule":"repeated","type":"Saga","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            Saga: {
              fields: {
                side: {"type":"string","id":1},
                from: {"type":"uint32","id":2},
                start: {"type":"uint64","id":3},
                status: {"type":"string","id":4},
                reason: {"type":"string","id":5},
                out_of_order: {"type":"bool","id":6},
                id: {"type":"string","id":7},
                debit_account: {"type":"string","id":8},
                credit_account: {"type":"string","id":9},
                ledger: {"type":"string","id":10},
                amount: {"type":"string","id":11},
                to: {"type":"uint32","id":12},
                started_at: {"type":"uint64","id":13},
                subject: {"type":"string","id":14},
              },
            },
            ListAccountsRequest: {
              oneofs: {
                _ledger: {
                  oneof: ["ledger"],
                },
                _name_prefix: {
                  oneof: ["name_prefix"],
                },
                _unswept: {
                  oneof: ["unswept"],
                },
                _name_pattern: {
                  oneof: ["name_pattern"],
                },
                _with_late_changes: {
                  oneof: ["with_late_changes"],
                },
              },
              fields: {
                page_size: {"type":"uint32","id":1},
                page_token: {"type":"string","id":2},
                ledger: {"type":"string","id":3,"options":{"proto3_optional":true}},
                consistency: {"type":"Consistency","id":4},
                name_prefix: {"type":"string","id":5,"options":{"proto3_optional":true}},
                labels: {"rule":"repeated","type":"Label","id":40},
                overdrawn: {"type":"bool","id":41},
                unswept: {"type":"bool","id":42,"options":{"proto3_optional":true}},
                name_pattern: {"type":"string","id":43,"options":{"proto3_optional":true}},
                by_balance: {"type":"BalanceFilter","id":44},
                with_late_changes: {"type":"bool","id":45,"options":{"proto3_optional":true}},
              },
            },
            BalanceFilter: {
              oneofs: {
                _min_posted: {
                  oneof: ["min_posted"],
                },
                _max_posted: {
                  oneof: ["max_posted"],
                },
                _min_available: {
                  oneof: ["min_available"],
                },
                _max_available: {
                  oneof: ["max_available"],
                },
                _order: {
                  oneof: ["order"],
                },
              },
              fields: {
                min_posted: {"type":"string","id":1,"options":{"proto3_optional":true}},
                max_posted: {"type":"string","id":2,"options":{"proto3_optional":true}},
                min_available: {"type":"string","id":3,"options":{"proto3_optional":true}},
                max_available: {"type":"string","id":4,"options":{"proto3_optional":true}},
                order: {"type":"string","id":5,"options":{"proto3_optional":true}},
                grants: {"type":"bool","id":6},
              },
            },
            Funds: {
              fields: {
                posted: {"type":"string","id":1},
                available: {"type":"string","id":2},
              },
            },
            ListAccountsResponse: {
              fields: {
                accounts: {"rule":"repeated","type":"GetAccountResponse","id":1},
                next_page_token: {"type":"string","id":2},
                position: {"type":"ReadPosition","id":3},
              },
            },
            Side: {
              values: {
                SIDE_ANY: 0,
                SIDE_DEBIT: 1,
                SIDE_CREDIT: 2,
              },
            },
            ListTransfersRequest: {
              oneofs: {
                _account: {
                  oneof: ["account"],
                },
                _ledger: {
                  oneof: ["ledger"],
                },
                _min_amount: {
                  oneof: ["min_amount"],
                },
                _max_amount: {
                  oneof: ["max_amount"],
                },
                _from_offset: {
                  oneof: ["from_offset"],
                },
                _to_offset: {
                  oneof: ["to_offset"],
                },
                _from_time: {
                  oneof: ["from_time"],
                },
                _to_time: {
                  oneof: ["to_time"],
                },
                _by: {
                  oneof: ["by"],
                },
                _with_hold_endings: {
                  oneof: ["with_hold_endings"],
                },
              },
              fields: {
                account: {"type":"string","id":1,"options":{"proto3_optional":true}},
                side: {"type":"Side","id":2},
                ids: {"rule":"repeated","type":"string","id":3},
                ledger: {"type":"string","id":4,"options":{"proto3_optional":true}},
                kinds: {"rule":"repeated","type":"string","id":5},
                results: {"rule":"repeated","type":"string","id":6},
                codes: {"rule":"repeated","type":"uint32","id":7},
                min_amount: {"type":"string","id":8,"options":{"proto3_optional":true}},
                max_amount: {"type":"string","id":9,"options":{"proto3_optional":true}},
                from_offset: {"type":"int64","id":11,"options":{"proto3_optional":true}},
                to_offset: {"type":"int64","id":12,"options":{"proto3_optional":true}},
                from_time: {"type":"uint64","id":13,"options":{"proto3_optional":true}},
                to_time: {"type":"uint64","id":14,"options":{"proto3_optional":true}},
                by: {"type":"TimeBasis","id":10,"options":{"proto3_optional":true}},
                page_size: {"type":"uint32","id":15},
                page_token: {"type":"string","id":16},
                consistency: {"type":"Consistency","id":17},
                newest_first: {"type":"bool","id":18},
                labels: {"rule":"repeated","type":"Label","id":40},
                with_hold_endings: {"type":"bool","id":41,"options":{"proto3_optional":true}},
              },
            },
            ListTransfersResponse: {
              oneofs: {
                _accounts: {
                  oneof: ["accounts"],
                },
                _retired_before: {
                  oneof: ["retired_before"],
                },
              },
              fields: {
                transfers: {"rule":"repeated","type":"ListedTransfer","id":1},
                next_page_token: {"type":"string","id":2},
                position: {"type":"ReadPosition","id":3},
                opening: {"type":"Balance","id":4},
                closing: {"type":"Balance","id":5},
                accounts: {"type":"uint32","id":6,"options":{"proto3_optional":true}},
                retired_before: {"type":"uint64","id":7,"options":{"proto3_optional":true}},
              },
            },
            ListedTransfer: {
              oneofs: {
                _after_expiry: {
                  oneof: ["after_expiry"],
                },
                _keep_rest: {
                  oneof: ["keep_rest"],
                },
                _whole_transaction: {
                  oneof: ["whole_transaction"],
                },
              },
              fields: {
                transfer: {"type":"TransferView","id":1},
                entry: {"type":"StatementEntry","id":2},
                changed_hold: {"type":"Hold","id":105},
                amount_held: {"type":"string","id":106},
                after_expiry: {"type":"bool","id":107,"options":{"proto3_optional":true}},
                keep_rest: {"type":"bool","id":108,"options":{"proto3_optional":true}},
                whole_transaction: {"type":"bool","id":109,"options":{"proto3_optional":true}},
              },
            },
            StatementEntry: {
              oneofs: {
                _balance: {
                  oneof: ["balance"],
                },
                _debits_pending_change: {
                  oneof: ["debits_pending_change"],
                },
                _credits_pending_change: {
                  oneof: ["credits_pending_change"],
                },
              },
              fields: {
                side: {"type":"Side","id":1},
                change: {"type":"string","id":2},
                pending_change: {"type":"string","id":3},
                balance: {"type":"string","id":4,"options":{"proto3_optional":true}},
                debits_pending_change: {"type":"string","id":5,"options":{"proto3_optional":true}},
                credits_pending_change: {"type":"string","id":6,"options":{"proto3_optional":true}},
                accounts: {"rule":"repeated","type":"string","id":7},
              },
            },
            GetTransferRequest: {
              fields: {
                id: {"type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
                page_size: {"type":"uint32","id":3},
                page_token: {"type":"string","id":4},
              },
            },
            TransferView: {
              fields: {
                id: {"type":"string","id":1},
                debit_account: {"type":"string","id":2},
                credit_account: {"type":"string","id":3},
                ledger: {"type":"string","id":4},
                amount: {"type":"string","id":5},
                amount_moved: {"type":"string","id":6},
                code: {"type":"uint32","id":7},
                user_data: {"type":"uint64","id":8},
                metadata: {"type":"bytes","id":9},
                offset: {"type":"int64","id":10},
                timestamp: {"type":"uint64","id":11},
                result: {"type":"string","id":12},
                kind: {"type":"TransferKind","id":13},
                balancing: {"type":"bool","id":14},
                pending_id: {"type":"string","id":15},
                reverses: {"type":"string","id":16},
                timeout_ms: {"type":"uint64","id":17},
                effective_time: {"type":"uint64","id":18},
                imported_time: {"type":"uint64","id":19},
                group: {"type":"string","id":20},
                hold: {"type":"Hold","id":21},
                reversed_by: {"rule":"repeated","type":"string","id":22},
                subject: {"type":"string","id":23},
                labels: {"rule":"repeated","type":"Label","id":40},
                next_page_token: {"type":"string","id":41},
                force: {"type":"bool","id":42},
              },
            },
            HoldStatus: {
              values: {
                HOLD_PENDING: 0,
                HOLD_POSTED: 1,
                HOLD_VOIDED: 2,
                HOLD_EXPIRED: 3,
              },
            },
            Hold: {
              fields: {
                number: {"type":"uint64","id":1},
                amount: {"type":"string","id":2},
                status: {"type":"HoldStatus","id":3},
                expires_at: {"type":"uint64","id":4},
                resolved_by: {"type":"string","id":5},
                changed_by: {"rule":"repeated","type":"string","id":40},
              },
            },
            GetTransferResponse: {
              fields: {
                transfer: {"type":"TransferView","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            SubmitBatchRequest: {
              fields: {
                sequence: {"type":"uint64","id":1},
                rows: {"type":"bytes","id":2},
                transfers: {"rule":"repeated","type":"Transfer","id":3},
                traceparents: {"rule":"repeated","type":"string","id":4},
              },
            },
            SubmitBatchResponse: {
              fields: {
                sequence: {"type":"uint64","id":1},
                refused: {"rule":"repeated","type":"RowResult","id":2},
                count: {"type":"uint32","id":3},
                base_offset: {"type":"int64","id":4},
                timestamp: {"type":"uint64","id":5},
                results: {"rule":"repeated","type":"TransferResult","id":6},
                token: {"type":"string","id":7},
                error: {"type":"BatchError","id":8},
                repeats: {"rule":"repeated","type":"RowResult","id":9},
                amounts: {"rule":"repeated","type":"RowAmount","id":10},
              },
            },
            RowAmount: {
              fields: {
                row: {"type":"uint32","id":1},
                amount: {"type":"bytes","id":2},
              },
            },
            RowResult: {
              fields: {
                row: {"type":"uint32","id":1},
                result: {"type":"ResultCode","id":2},
                replayed: {"type":"bool","id":3},
                offset: {"type":"int64","id":4},
              },
            },
            BatchCallsRequest: {
              fields: {
                calls: {"rule":"repeated","type":"BatchedCall","id":1},
              },
            },
            BatchedCall: {
              fields: {
                id: {"type":"uint32","id":1},
                method: {"type":"string","id":2},
                request: {"type":"bytes","id":3},
                timeout_ms: {"type":"uint32","id":4},
                traceparent: {"type":"string","id":5},
              },
            },
            BatchCallsResponse: {
              fields: {
                results: {"rule":"repeated","type":"BatchedResult","id":1},
                leader: {"type":"string","id":2},
                closing_status: {"type":"bytes","id":3},
              },
            },
            BatchedResult: {
              fields: {
                id: {"type":"uint32","id":1},
                response: {"type":"bytes","id":2},
                status: {"type":"bytes","id":3},
              },
            },
            BatchError: {
              fields: {
                code: {"type":"uint32","id":1},
                reason: {"type":"string","id":2},
                message: {"type":"string","id":3},
                retry_after_ms: {"type":"uint32","id":4},
              },
            },
            Condition: {
              oneofs: {
                _version: {
                  oneof: ["version"],
                },
                _available_gte: {
                  oneof: ["available_gte"],
                },
                _posted_gte: {
                  oneof: ["posted_gte"],
                },
                _posted_lte: {
                  oneof: ["posted_lte"],
                },
                _posted_less_holds_gte: {
                  oneof: ["posted_less_holds_gte"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                version: {"type":"uint64","id":2,"options":{"proto3_optional":true}},
                available_gte: {"type":"string","id":3,"options":{"proto3_optional":true}},
                posted_gte: {"type":"string","id":4,"options":{"proto3_optional":true}},
                posted_lte: {"type":"string","id":5,"options":{"proto3_optional":true}},
                posted_less_holds_gte: {"type":"string","id":6,"options":{"proto3_optional":true}},
              },
            },
            SendRequest: {
              fields: {
                id: {"type":"string","id":1},
                amount: {"type":"string","id":2},
                from: {"rule":"repeated","type":"SendSource","id":3},
                to: {"rule":"repeated","type":"SendDestination","id":4},
                pending: {"type":"bool","id":5},
                timeout_ms: {"type":"uint64","id":6},
                ledger: {"type":"string","id":7},
                code: {"type":"uint32","id":10},
                user_data: {"type":"uint64","id":11},
                metadata: {"type":"bytes","id":12},
                effective_time: {"type":"uint64","id":13},
                labels: {"rule":"repeated","type":"Label","id":14},
                conditions: {"rule":"repeated","type":"Condition","id":15},
                dry_run: {"type":"bool","id":16},
                force: {"type":"bool","id":17},
                return_balances: {"type":"bool","id":18},
              },
            },
            SendSource: {
              oneofs: {
                _max: {
                  oneof: ["max"],
                },
                _keep: {
                  oneof: ["keep"],
                },
                _grants: {
                  oneof: ["grants"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                max: {"type":"string","id":2,"options":{"proto3_optional":true}},
                keep: {"type":"string","id":3,"options":{"proto3_optional":true}},
                grants: {"type":"bool","id":4,"options":{"proto3_optional":true}},
              },
            },
            SendDestination: {
              oneofs: {
                _amount: {
                  oneof: ["amount"],
                },
                _share: {
                  oneof: ["share"],
                },
                _max: {
                  oneof: ["max"],
                },
                _up_to: {
                  oneof: ["up_to"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                amount: {"type":"string","id":2,"options":{"proto3_optional":true}},
                share: {"type":"string","id":3,"options":{"proto3_optional":true}},
                max: {"type":"string","id":4,"options":{"proto3_optional":true}},
                up_to: {"type":"string","id":5,"options":{"proto3_optional":true}},
              },
            },
            FollowUpRequest: {
              oneofs: {
                _amount: {
                  oneof: ["amount"],
                },
                _share: {
                  oneof: ["share"],
                },
                _divide: {
                  oneof: ["divide"],
                },
                _ledger: {
                  oneof: ["ledger"],
                },
              },
              fields: {
                transaction: {"type":"string","id":1},
                id: {"type":"string","id":2},
                amount: {"type":"string","id":3,"options":{"proto3_optional":true}},
                keep_rest: {"type":"bool","id":4},
                share: {"type":"string","id":5,"options":{"proto3_optional":true}},
                divide: {"type":"string","id":6,"options":{"proto3_optional":true}},
                ledger: {"type":"string","id":7,"options":{"proto3_optional":true}},
                code: {"type":"uint32","id":10},
                user_data: {"type":"uint64","id":11},
                metadata: {"type":"bytes","id":12},
                effective_time: {"type":"uint64","id":13},
                labels: {"rule":"repeated","type":"Label","id":14},
                conditions: {"rule":"repeated","type":"Condition","id":15},
                dry_run: {"type":"bool","id":16},
                force: {"type":"bool","id":17},
                return_balances: {"type":"bool","id":18},
              },
            },
            TransactionResponse: {
              fields: {
                id: {"type":"string","id":1},
                result: {"type":"ItemResult","id":2},
                transfers: {"rule":"repeated","type":"TransactionLeg","id":3},
                balances: {"rule":"repeated","type":"Balance","id":4},
                position: {"type":"ReadPosition","id":5},
              },
            },
            SettleRequest: {
              fields: {
                reservation: {"type":"string","id":1},
                cost: {"type":"string","id":2},
                from: {"rule":"repeated","type":"SendSource","id":3},
                to: {"rule":"repeated","type":"SendDestination","id":4},
                code: {"type":"uint32","id":10},
                user_data: {"type":"uint64","id":11},
                metadata: {"type":"bytes","id":12},
                effective_time: {"type":"uint64","id":13},
                labels: {"rule":"repeated","type":"Label","id":14},
                dry_run: {"type":"bool","id":16},
                return_balances: {"type":"bool","id":18},
              },
            },
            SettleResponse: {
              fields: {
                result: {"type":"ItemResult","id":1},
                posted: {"type":"string","id":2},
                sent: {"type":"string","id":3},
                transactions: {"rule":"repeated","type":"TransactionResponse","id":4},
                position: {"type":"ReadPosition","id":5},
              },
            },
            TransactionLeg: {
              fields: {
                id: {"type":"string","id":1},
                debit_account: {"type":"string","id":2},
                credit_account: {"type":"string","id":3},
                result: {"type":"TransferResult","id":4},
              },
            },
            GetTransactionRequest: {
              fields: {
                id: {"type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
                page_size: {"type":"uint32","id":3},
              },
            },
            GetTransactionResponse: {
              fields: {
                id: {"type":"string","id":1},
                result: {"type":"string","id":2},
                labels: {"rule":"repeated","type":"Label","id":3},
                offset: {"type":"int64","id":4},
                timestamp: {"type":"uint64","id":5},
                transfers: {"rule":"repeated","type":"TransactionMember","id":6},
                totals: {"type":"TransactionTotals","id":7},
                position: {"type":"ReadPosition","id":8},
                net_totals: {"type":"TransactionTotals","id":9},
              },
            },
            TransactionMember: {
              fields: {
                transfer: {"type":"TransferView","id":1},
                totals: {"type":"TransactionTotals","id":2},
              },
            },
            TransactionTotals: {
              fields: {
                held: {"type":"string","id":1},
                posted: {"type":"string","id":2},
                reversed: {"type":"string","id":3},
              },
            },
            ListHoldsRequest: {
              oneofs: {
                _parent_account: {
                  oneof: ["parent_account"],
                },
                _ledger: {
                  oneof: ["ledger"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                side: {"type":"Side","id":2},
                page_size: {"type":"uint32","id":3},
                page_token: {"type":"string","id":4},
                consistency: {"type":"Consistency","id":5},
                parent_account: {"type":"string","id":6,"options":{"proto3_optional":true}},
                ledger: {"type":"string","id":7,"options":{"proto3_optional":true}},
              },
            },
            ListHoldsResponse: {
              fields: {
                transfers: {"rule":"repeated","type":"TransferView","id":1},
                next_page_token: {"type":"string","id":2},
                position: {"type":"ReadPosition","id":3},
              },
            },
            LabelTransferRequest: {
              fields: {
                id: {"type":"string","id":1},
                labels: {"rule":"repeated","type":"Label","id":2},
                delete_labels: {"rule":"repeated","type":"string","id":3},
              },
            },
            ResultCode: {
              values: {
                OK: 0,
                DEBIT_ACCOUNT_NOT_FOUND: 1,
                CREDIT_ACCOUNT_NOT_FOUND: 2,
                ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER: 3,
                DEBIT_ACCOUNT_CLOSED: 4,
                CREDIT_ACCOUNT_CLOSED: 5,
                INSUFFICIENT_FUNDS: 6,
                EXCEEDS_MAX_BALANCE: 7,
                OVERFLOW: 8,
                EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT: 9,
                EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT: 10,
                EXISTS_WITH_DIFFERENT_AMOUNT: 11,
                EXISTS_WITH_DIFFERENT_CODE: 12,
                EXISTS_WITH_DIFFERENT_USER_DATA: 13,
                EXISTS_WITH_DIFFERENT_METADATA: 14,
                EXISTS_WITH_DIFFERENT_FLAGS: 15,
                LEDGER_NOT_FOUND: 16,
                EXISTS_WITH_DIFFERENT_LEDGER: 17,
                EXISTS_WITH_DIFFERENT_LIMITS: 18,
                EXISTS_WITH_DIFFERENT_SCALE: 19,
                EXISTS_WITH_DIFFERENT_OPTIONS: 20,
                MALFORMED_RECORD: 21,
                AMOUNT_PRECISION: 22,
                AMOUNT_MUST_NOT_BE_ZERO: 23,
                AMOUNT_TOO_LARGE: 24,
                ACCOUNTS_MUST_BE_DIFFERENT: 25,
                PENDING_TRANSFER_NOT_FOUND: 26,
                PENDING_TRANSFER_NOT_PENDING: 27,
                PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS: 28,
                PENDING_TRANSFER_AMOUNT_EXCEEDED: 29,
                PENDING_TRANSFER_ALREADY_POSTED: 30,
                PENDING_TRANSFER_ALREADY_VOIDED: 31,
                PENDING_TRANSFER_EXPIRED: 32,
                LINKED_TRANSFER_FAILED: 33,
                LIMIT_VIOLATED: 34,
                ID_EXPIRED: 35,
                ACCOUNT_NOT_FOUND: 36,
                REVERSED_TRANSFER_NOT_FOUND: 37,
                REVERSED_TRANSFER_NOT_POSTED: 38,
                REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS: 39,
                REVERSED_TRANSFER_AMOUNT_EXCEEDED: 40,
                EXISTS: 41,
                EXISTS_WITH_DIFFERENT_PENDING_ID: 42,
                EXISTS_WITH_DIFFERENT_REVERSES: 43,
                EXISTS_WITH_DIFFERENT_TIMEOUT: 44,
                EXISTS_WITH_DIFFERENT_EFFECTIVE_TIME: 45,
                EXISTS_WITH_DIFFERENT_IMPORTED_TIME: 46,
                EXISTS_WITH_DIFFERENT_TRANSFERS: 47,
                ID_MUST_CARRY_TIME: 48,
                IMPORTED_TIME_IN_FUTURE: 49,
                TRANSFER_UNDER_WAY: 50,
                PARTITION_UNAVAILABLE: 51,
                EXISTS_WITH_DIFFERENT_LABELS: 52,
                LABELS_TOO_LARGE: 53,
                CONDITION_FAILED: 54,
                SOURCE_UNLIMITED: 55,
                SEND_AMOUNTS_MISMATCH: 56,
                RECORD_UNUSED: 57,
                ACCOUNT_NOT_IN_CHART: 70,
                PERIOD_CLOSED: 71,
                CLOSE_TIME_IN_FUTURE: 72,
                TOO_MANY_CLOSED_PERIODS: 73,
                DEBIT_ACCOUNT_FROZEN: 80,
                CREDIT_ACCOUNT_FROZEN: 81,
                SPENDING_LIMIT_EXCEEDED: 82,
                AMOUNT_NOT_DIVISIBLE: 83,
                SETTING_LOCKED: 84,
                EXISTS_WITH_DIFFERENT_CHANGE: 85,
                GRANT_INVALID: 86,
                TOO_MANY_GRANTS: 87,
                EXISTS_WITH_DIFFERENT_GRANT: 88,
                GRANTS_CHANGED: 89,
                SOURCE_MAY_OVERDRAW: 90,
                GRANT_OVERDRAWN: 91,
                EXISTS_WITH_DIFFERENT_KIND: 92,
                TOO_MANY_TRANSFERS: 95,
                SPENDING_LIMIT_DROPPED: 100,
              },
            },
            LogRecord: {
              oneofs: {
                command: {
                  oneof: ["create_ledger","open_account","transfer","undecodable","expire_hold","update_account","set_dedup_age","create_access_key","revoke_access_key","set_access_policy","create_stream","delete_stream","place_group","commit_positions","create_webhook","delete_webhook","report_webhook","rotate_webhook_secret","delete_consumer","update_webhook","start_crossing","reserve_crossing","decide_crossing","settle_crossing","finish_crossings","resolve_crossing","set_chart","close_period","seal_period","set_time_zone","claim_id","check_crossing","split","label_transfer","lock_rows","commit_round","apply_round","use_placement_keys","set_replication","update_consumer"],
                },
              },
              fields: {
                create_ledger: {"type":"CreateLedger","id":1},
                open_account: {"type":"OpenAccount","id":2},
                transfer: {"type":"TransferCommand","id":3},
                undecodable: {"type":"bytes","id":4},
                expire_hold: {"type":"ExpireHold","id":5},
                update_account: {"type":"UpdateAccount","id":6},
                set_dedup_age: {"type":"SetDedupAge","id":7},
                create_access_key: {"type":"CreateAccessKey","id":8},
                revoke_access_key: {"type":"RevokeAccessKey","id":9},
                set_access_policy: {"type":"SetAccessPolicy","id":10},
                create_stream: {"type":"CreateStream","id":20},
                delete_stream: {"type":"DeleteStream","id":21},
                place_group: {"type":"PlaceGroup","id":22},
                commit_positions: {"type":"CommitPositions","id":23},
                create_webhook: {"type":"CreateWebhook","id":24},
                delete_webhook: {"type":"DeleteWebhook","id":25},
                report_webhook: {"type":"ReportWebhook","id":26},
                rotate_webhook_secret: {"type":"RotateWebhookSecret","id":27},
                delete_consumer: {"type":"DeleteConsumer","id":28},
                update_webhook: {"type":"UpdateWebhook","id":29},
                start_crossing: {"type":"StartCrossing","id":30},
                reserve_crossing: {"type":"ReserveCrossing","id":31},
                decide_crossing: {"type":"DecideCrossing","id":32},
                settle_crossing: {"type":"SettleCrossing","id":33},
                finish_crossings: {"type":"FinishCrossings","id":34},
                resolve_crossing: {"type":"ResolveCrossing","id":35},
                set_chart: {"type":"SetChart","id":60},
                close_period: {"type":"ClosePeriod","id":61},
                seal_period: {"type":"SealPeriod","id":62},
                set_time_zone: {"type":"SetTimeZone","id":63},
                claim_id: {"type":"ClaimId","id":36},
                check_crossing: {"type":"CheckCrossing","id":37},
                split: {"type":"Split","id":40},
                label_transfer: {"type":"LabelTransfer","id":41},
                lock_rows: {"type":"LockRows","id":50},
                commit_round: {"type":"CommitRound","id":51},
                apply_round: {"type":"ApplyRound","id":52},
                use_placement_keys: {"type":"UsePlacementKeys","id":70},
                set_replication: {"type":"SetReplication","id":110},
                update_consumer: {"type":"UpdateConsumer","id":111},
                outcome: {"type":"Outcome","id":15},
                seen: {"rule":"repeated","type":"SeenOffset","id":16},
              },
            },
            SeenOffset: {
              fields: {
                partition: {"type":"uint32","id":1},
                next_offset: {"type":"uint64","id":2},
              },
            },
            CreateLedger: {
              fields: {
                code: {"type":"string","id":1},
                scale: {"type":"uint32","id":2},
                auto_open: {"type":"bool","id":3},
                rounding: {"type":"uint32","id":4},
                default_min_balance: {"type":"bytes","id":5},
                default_max_balance: {"type":"bytes","id":6},
                time_zone: {"type":"string","id":7},
              },
            },
            OpenAccount: {
              oneofs: {
                _grant: {
                  oneof: ["grant"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                min_kind: {"type":"uint32","id":3},
                max_kind: {"type":"uint32","id":4},
                min_balance: {"type":"string","id":5},
                max_balance: {"type":"string","id":6},
                user_data: {"type":"uint64","id":7},
                metadata: {"type":"bytes","id":8},
                imported_time: {"type":"uint64","id":9},
                spending_limits: {"type":"LoggedSpendingLimits","id":10},
                grant: {"type":"LoggedGrant","id":11,"options":{"proto3_optional":true}},
                labels: {"type":"Labels","id":40},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            LoggedGrant: {
              fields: {
                owner: {"type":"string","id":1},
                expires_at: {"type":"uint64","id":2},
                priority: {"type":"uint32","id":3},
              },
            },
            UpdateAccount: {
              fields: {
                account: {"type":"string","id":1},
                handle: {"type":"uint64","id":2},
                min_kind: {"type":"uint32","id":3},
                max_kind: {"type":"uint32","id":4},
                min_balance: {"type":"string","id":5},
                max_balance: {"type":"string","id":6},
                closed: {"type":"uint32","id":7},
                frozen: {"type":"uint32","id":8},
                spending_limits: {"type":"LoggedSpendingLimits","id":9},
                freeze_locked: {"type":"uint32","id":10},
                limits_locked: {"type":"uint32","id":11},
                kept_side: {"type":"uint32","id":12},
                labels: {"type":"LabelChange","id":40},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            LoggedSpendingLimits: {
              fields: {
                limits: {"rule":"repeated","type":"LoggedSpendingLimit","id":1},
                from_chart: {"type":"bool","id":2},
              },
            },
            LoggedSpendingLimit: {
              fields: {
                amount: {"type":"string","id":1},
                count_plus_one: {"type":"uint64","id":2},
                per: {"type":"uint32","id":3},
                zone: {"type":"LoggedTimeZone","id":4},
              },
            },
            LoggedTimeZone: {
              fields: {
                name: {"type":"string","id":1},
                first_offset: {"type":"uint32","id":2},
                changes: {"rule":"repeated","type":"LoggedOffsetChange","id":3},
              },
            },
            LoggedOffsetChange: {
              fields: {
                first_year: {"type":"uint32","id":1},
                last_year: {"type":"uint32","id":2},
                minute_of_year: {"type":"uint32","id":3},
                minute_of_week: {"type":"uint32","id":4},
                offset: {"type":"uint32","id":5},
              },
            },
            ExpireHold: {
              fields: {
              },
            },
            UsePlacementKeys: {
              fields: {
                places_ids: {"type":"bool","id":1},
              },
            },
            SetReplication: {
              fields: {
                replicas: {"type":"uint32","id":1},
                cluster_id: {"type":"string","id":2},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            SetDedupAge: {
              fields: {
                age_ms: {"type":"uint64","id":1},
              },
            },
            CreateAccessKey: {
              fields: {
                name: {"type":"string","id":1},
                hash: {"type":"bytes","id":2},
                created_by: {"type":"string","id":3},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            RevokeAccessKey: {
              fields: {
                name: {"type":"string","id":1},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            SetAccessPolicy: {
              fields: {
                policy: {"type":"string","id":1},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            CreateStream: {
              fields: {
                name: {"type":"string","id":1},
                partitions: {"type":"uint32","id":2},
                retention_bytes: {"type":"uint64","id":3},
                retention_ms: {"type":"uint64","id":4},
                is_update: {"type":"bool","id":5},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            DeleteStream: {
              fields: {
                name: {"type":"string","id":1},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            PlaceGroup: {
              fields: {
                group: {"type":"uint32","id":1},
                members: {"rule":"repeated","type":"string","id":2},
              },
            },
            CommitPositions: {
              fields: {
                consumer: {"type":"string","id":1},
                stream: {"type":"string","id":2},
                positions: {"rule":"repeated","type":"ConsumerPosition","id":3},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            ConsumerPosition: {
              fields: {
                partition: {"type":"uint32","id":1},
                epoch: {"type":"uint32","id":2},
                next_offset: {"type":"uint64","id":3},
              },
            },
            DeleteConsumer: {
              fields: {
                consumer: {"type":"string","id":1},
                stream: {"type":"string","id":2},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            UpdateConsumer: {
              fields: {
                consumer: {"type":"string","id":1},
                stream: {"type":"string","id":2},
                filter: {"type":"ConsumerFilter","id":3},
                is_adoption: {"type":"bool","id":4},
                replaces_max_age: {"type":"bool","id":5},
                max_age_ms: {"type":"uint64","id":6},
                kept_lists: {"type":"uint32","id":7},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            ConsumerFilter: {
              fields: {
                events: {"type":"bool","id":1},
                event_types: {"rule":"repeated","type":"string","id":2},
                accounts: {"rule":"repeated","type":"string","id":3},
                ledgers: {"rule":"repeated","type":"string","id":4},
              },
            },
            CreateWebhook: {
              fields: {
                name: {"type":"string","id":1},
                url: {"type":"string","id":2},
                secret: {"type":"bytes","id":3},
                filter: {"type":"bytes","id":4},
                from: {"type":"uint64","id":5},
                created_by: {"type":"string","id":6},
                others: {"rule":"repeated","type":"fixed64","id":7},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            UpdateWebhook: {
              fields: {
                name: {"type":"string","id":1},
                url: {"type":"string","id":2},
                replaces_filter: {"type":"bool","id":3},
                filter: {"type":"bytes","id":4},
                batch_size: {"type":"uint32","id":5},
                concurrency: {"type":"uint32","id":6},
                kept_lists: {"type":"uint32","id":7},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            DeleteWebhook: {
              fields: {
                name: {"type":"string","id":1},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            ReportWebhook: {
              fields: {
                name: {"type":"string","id":1},
                state: {"type":"uint32","id":2},
                reason: {"type":"string","id":3},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            RotateWebhookSecret: {
              fields: {
                name: {"type":"string","id":1},
                secret: {"type":"bytes","id":2},
                overlap_ms: {"type":"uint64","id":3},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            StartCrossing: {
              fields: {
                transfer: {"type":"TransferCommand","id":1},
                from: {"type":"uint32","id":2},
                to: {"type":"uint32","id":3},
                reversed: {"type":"uint64","id":4},
                group_digest: {"type":"bytes","id":5},
                proposal: {"type":"Proposal","id":6},
                transaction_digest: {"type":"bytes","id":7},
                payee_refusal: {"type":"ResultCode","id":8},
                is_tentative: {"type":"bool","id":100},
                allowance_minor: {"type":"bytes","id":101},
                follows: {"type":"uint64","id":102},
                is_cancelled: {"type":"bool","id":103},
                is_ordered: {"type":"bool","id":104},
                is_local: {"type":"bool","id":105},
                is_retry: {"type":"bool","id":106},
                available_minor: {"type":"bytes","id":107},
                payee_ledger: {"type":"uint32","id":108},
                payee_allowance_minor: {"type":"bytes","id":109},
                is_computed: {"type":"bool","id":111},
                plain: {"type":"bool","id":9},
                start: {"type":"uint64","id":10},
              },
              reserved: [[110,110]],
            },
            CheckCrossing: {
              fields: {
                condition: {"type":"Conditions","id":1},
                change_minor: {"type":"bytes","id":2},
                transaction: {"type":"string","id":3},
                from: {"type":"uint32","id":4},
                start: {"type":"uint64","id":5},
                to: {"type":"uint32","id":6},
              },
            },
            ClaimId: {
              fields: {
                id: {"type":"bytes","id":1},
                text_id: {"type":"string","id":2},
                is_transaction: {"type":"bool","id":3},
                from: {"type":"uint32","id":4},
                to: {"type":"uint32","id":5},
                generation: {"type":"uint32","id":6},
              },
            },
            Proposal: {
              fields: {
                partition: {"type":"uint32","id":1},
                start: {"type":"uint64","id":2},
                oldest: {"type":"uint64","id":3},
                subject: {"type":"string","id":4},
              },
            },
            ReserveCrossing: {
              fields: {
                from: {"type":"uint32","id":1},
                start: {"type":"uint64","id":2},
                oldest: {"type":"uint64","id":3},
                to: {"type":"uint32","id":4},
                transfer: {"type":"TransferCommand","id":5},
                ledger: {"type":"string","id":6},
                scale: {"type":"uint32","id":7},
                amount_minor: {"type":"bytes","id":8},
                subject: {"type":"string","id":9},
                settles: {"type":"bool","id":10},
                allowance_minor: {"type":"bytes","id":101},
                time: {"type":"uint64","id":11},
              },
              reserved: [[100,100]],
            },
            DecideCrossing: {
              fields: {
                start: {"type":"uint64","id":1},
                result: {"type":"ResultCode","id":2},
                finishes: {"type":"bool","id":3},
                counts_once: {"type":"bool","id":4},
                keeps_id_free: {"type":"bool","id":100},
                names_transaction: {"type":"bool","id":101},
                failed_condition: {"type":"uint32","id":102},
              },
            },
            SettleCrossing: {
              fields: {
                from: {"type":"uint32","id":1},
                start: {"type":"uint64","id":2},
                oldest: {"type":"uint64","id":3},
                posts: {"type":"bool","id":4},
                counts_once: {"type":"bool","id":5},
                hold: {"type":"uint64","id":40},
              },
            },
            ResolveCrossing: {
              fields: {
                from: {"type":"uint32","id":1},
                start: {"type":"uint64","id":2},
                oldest: {"type":"uint64","id":3},
                hold: {"type":"uint64","id":4},
                amount_minor: {"type":"bytes","id":5},
                transfer: {"type":"TransferCommand","id":6},
                subject: {"type":"string","id":7},
                time: {"type":"uint64","id":8},
              },
            },
            FinishCrossings: {
              fields: {
                starts: {"rule":"repeated","type":"fixed64","id":1},
              },
            },
            TransferCommand: {
              oneofs: {
                _unforced_sides: {
                  oneof: ["unforced_sides"],
                },
              },
              fields: {
                id: {"type":"bytes","id":1},
                text_id: {"type":"string","id":2},
                debit_account: {"type":"string","id":3},
                credit_account: {"type":"string","id":4},
                debit_handle: {"type":"uint64","id":5},
                credit_handle: {"type":"uint64","id":6},
                amount: {"type":"string","id":7},
                amount_minor: {"type":"bytes","id":8},
                ledger: {"type":"string","id":9},
                code: {"type":"uint32","id":10},
                user_data: {"type":"uint64","id":11},
                metadata: {"type":"bytes","id":12},
                flags: {"type":"uint32","id":13},
                timeout_ms: {"type":"uint64","id":14},
                pending_id: {"type":"bytes","id":15},
                pending_text_id: {"type":"string","id":16},
                reverses: {"type":"bytes","id":17},
                reverses_text_id: {"type":"string","id":18},
                effective_time: {"type":"uint64","id":19},
                imported_time: {"type":"uint64","id":20},
                group_id: {"type":"bytes","id":21},
                group_text_id: {"type":"string","id":22},
                group_index: {"type":"uint32","id":23},
                group_size: {"type":"uint32","id":24},
                labels: {"type":"Labels","id":40},
                conditions: {"type":"Conditions","id":41},
                force: {"type":"bool","id":42},
                return_balances: {"type":"bool","id":43},
                unforced_sides: {"type":"uint32","id":44,"options":{"proto3_optional":true}},
              },
            },
            Label: {
              fields: {
                key: {"type":"string","id":1},
                value: {"type":"string","id":2},
              },
            },
            Labels: {
              fields: {
                own: {"rule":"repeated","type":"Label","id":1},
                inherited: {"rule":"repeated","type":"Label","id":2},
              },
            },
            LabelChange: {
              fields: {
                set: {"rule":"repeated","type":"Label","id":1},
                deleted: {"rule":"repeated","type":"Label","id":2},
              },
            },
            LabelTransfer: {
              fields: {
                id: {"type":"string","id":1},
                offset: {"type":"uint64","id":2},
                change: {"type":"LabelChange","id":3},
                incoming: {"type":"bool","id":4},
                from: {"type":"uint32","id":5},
                start: {"type":"uint64","id":6},
                transaction: {"type":"string","id":7},
                index: {"type":"uint32","id":8},
                size: {"type":"uint32","id":9},
                seen: {"type":"Labels","id":10},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            Conditions: {
              fields: {
                conditions: {"rule":"repeated","type":"LoggedCondition","id":1},
              },
            },
            LoggedCondition: {
              fields: {
                account: {"type":"string","id":1},
                test: {"type":"uint32","id":2},
                value: {"type":"string","id":3},
                number: {"type":"uint32","id":4},
                partition: {"type":"uint32","id":5},
              },
            },
            Split: {
              fields: {
                id: {"type":"bytes","id":1},
                index: {"type":"uint32","id":2},
                size: {"type":"uint32","id":3},
                request: {"type":"SplitRequest","id":4},
              },
            },
            SplitRequest: {
              oneofs: {
                _amount_ledger: {
                  oneof: ["amount_ledger"],
                },
                _per_payee: {
                  oneof: ["per_payee"],
                },
                _recharge: {
                  oneof: ["recharge"],
                },
                _single: {
                  oneof: ["single"],
                },
              },
              fields: {
                id: {"type":"string","id":1},
                action: {"type":"uint32","id":2},
                amount: {"type":"string","id":3},
                code: {"type":"uint32","id":4},
                user_data: {"type":"uint64","id":5},
                metadata: {"type":"bytes","id":6},
                effective_time: {"type":"uint64","id":7},
                sources: {"rule":"repeated","type":"SplitSource","id":8},
                destinations: {"rule":"repeated","type":"SplitDestination","id":9},
                pending: {"type":"bool","id":10},
                timeout_ms: {"type":"uint64","id":11},
                transaction: {"type":"string","id":12},
                keep_rest: {"type":"bool","id":13},
                targets: {"rule":"repeated","type":"SplitTarget","id":14},
                ledger: {"type":"string","id":15},
                labels: {"type":"Labels","id":16},
                conditions: {"type":"Conditions","id":17},
                partitions: {"rule":"repeated","type":"fixed32","id":18},
                open_holds: {"rule":"repeated","type":"SplitOpenHold","id":19},
                force: {"type":"bool","id":20},
                return_balances: {"type":"bool","id":21},
                unforced_accounts: {"rule":"repeated","type":"string","id":22},
                share: {"type":"string","id":23},
                in_order: {"type":"bool","id":24},
                listed_holds: {"rule":"repeated","type":"SplitListedHold","id":25},
                amount_ledger: {"type":"string","id":26,"options":{"proto3_optional":true}},
                listed_grants: {"rule":"repeated","type":"string","id":27},
                per_payee: {"type":"bool","id":28,"options":{"proto3_optional":true}},
                covers: {"rule":"repeated","type":"SplitCover","id":29},
                recharge: {"type":"bool","id":35,"options":{"proto3_optional":true}},
                single: {"type":"bool","id":36,"options":{"proto3_optional":true}},
                settlement: {"type":"SplitSettlement","id":40},
                may_wait: {"type":"bool","id":100},
                lists_refusal: {"type":"bool","id":105},
                result_without_legs: {"type":"uint32","id":107},
              },
              reserved: [[106,106]],
            },
            SplitCover: {
              fields: {
                grant: {"type":"string","id":1},
                owner: {"type":"string","id":2},
              },
            },
            SplitSettlement: {
              fields: {
                reserved_at: {"type":"uint64","id":1},
                inherited_keys: {"rule":"repeated","type":"string","id":2},
                ended_with_capture: {"type":"bool","id":3},
              },
            },
            SplitOpenHold: {
              fields: {
                id: {"type":"string","id":1},
                amount: {"type":"string","id":2},
              },
            },
            SplitListedHold: {
              oneofs: {
                _debit_account: {
                  oneof: ["debit_account"],
                },
                _credit_account: {
                  oneof: ["credit_account"],
                },
              },
              fields: {
                id: {"type":"string","id":1},
                post_count: {"type":"uint64","id":2},
                debit_account: {"type":"string","id":3,"options":{"proto3_optional":true}},
                credit_account: {"type":"string","id":4,"options":{"proto3_optional":true}},
              },
            },
            SplitSource: {
              oneofs: {
                _grants: {
                  oneof: ["grants"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                max: {"type":"string","id":2},
                keep: {"type":"string","id":3},
                grants: {"type":"bool","id":4,"options":{"proto3_optional":true}},
              },
            },
            SplitDestination: {
              oneofs: {
                _up_to: {
                  oneof: ["up_to"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                amount: {"type":"string","id":2},
                share: {"type":"string","id":3},
                max: {"type":"string","id":4},
                up_to: {"type":"string","id":5,"options":{"proto3_optional":true}},
              },
            },
            SplitTarget: {
              oneofs: {
                _step: {
                  oneof: ["step"],
                },
              },
              fields: {
                id: {"type":"string","id":1},
                debit_account: {"type":"string","id":2},
                credit_account: {"type":"string","id":3},
                leg: {"type":"uint32","id":4},
                step: {"type":"uint32","id":5,"options":{"proto3_optional":true}},
              },
            },
            Outcome: {
              oneofs: {
                _unchanged: {
                  oneof: ["unchanged"],
                },
                _kept_side_frozen: {
                  oneof: ["kept_side_frozen"],
                },
              },
              fields: {
                result: {"type":"ResultCode","id":1},
                replayed: {"type":"bool","id":2},
                debit_handle: {"type":"uint64","id":3},
                credit_handle: {"type":"uint64","id":4},
                amount_moved: {"type":"bytes","id":5},
                ledger: {"type":"string","id":6},
                scale: {"type":"uint32","id":7},
                offset: {"type":"uint64","id":8},
                timestamp: {"type":"uint64","id":9},
                opened_debit: {"type":"bool","id":10},
                opened_credit: {"type":"bool","id":11},
                amount_held: {"type":"bytes","id":12},
                amount_released: {"type":"bytes","id":13},
                hold: {"type":"uint64","id":14},
                hold_id: {"type":"bytes","id":15},
                hold_text_id: {"type":"string","id":16},
                debit_account: {"type":"string","id":17},
                credit_account: {"type":"string","id":18},
                unchanged: {"type":"bool","id":19,"options":{"proto3_optional":true}},
                kept_side_frozen: {"type":"bool","id":20,"options":{"proto3_optional":true}},
              },
            },
            AccountType: {
              values: {
                ACCOUNT_TYPE_UNSPECIFIED: 0,
                ASSET: 1,
                LIABILITY: 2,
                EQUITY: 3,
                INCOME: 4,
                EXPENSE: 5,
              },
            },
            SetChart: {
              fields: {
                ledger: {"type":"string","id":1},
                strict: {"type":"bool","id":2},
                entries: {"rule":"repeated","type":"ChartEntry","id":3},
                revision: {"type":"uint64","id":4},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            ChartEntry: {
              fields: {
                pattern: {"type":"string","id":1},
                type: {"type":"AccountType","id":2},
                auto_open: {"type":"bool","id":3},
                default_min_balance: {"type":"bytes","id":4},
                default_max_balance: {"type":"bytes","id":5},
                spending_limits: {"rule":"repeated","type":"LoggedSpendingLimit","id":6},
                locked: {"type":"bool","id":7},
              },
            },
            ClosePeriod: {
              fields: {
                ledger: {"type":"string","id":1},
                before: {"type":"uint64","id":2},
                salt: {"type":"bytes","id":3},
              },
            },
            SealPeriod: {
              fields: {
                ledger: {"type":"string","id":1},
                before: {"type":"uint64","id":2},
                root: {"type":"bytes","id":3},
                accounts: {"type":"uint64","id":4},
                totals: {"rule":"repeated","type":"string","id":5},
              },
            },
            SetTimeZone: {
              fields: {
                ledger: {"type":"string","id":1},
                time_zone: {"type":"string","id":2},
                guard: {"type":"ChangeGuard","id":99},
              },
            },
            LockRows: {
              fields: {
                epoch: {"type":"uint64","id":1},
                sequence: {"type":"uint64","id":2},
                keys: {"rule":"repeated","type":"string","id":3},
                uses: {"type":"bytes","id":4},
              },
            },
            CommitRound: {
              fields: {
                epoch: {"type":"uint64","id":1},
                deliveries: {"rule":"repeated","type":"RoundDelivery","id":2},
              },
            },
            RoundDelivery: {
              fields: {
                partition: {"type":"uint32","id":1},
                number: {"type":"uint64","id":2},
                may_open_accounts: {"type":"bool","id":3},
                chunks: {"type":"bytes","id":4},
              },
            },
            ApplyRound: {
              fields: {
                number: {"type":"uint64","id":1},
                time: {"type":"uint64","id":2},
                effects: {"rule":"repeated","type":"RoundEffect","id":3},
                moved_ids: {"rule":"repeated","type":"MovedId","id":4},
                positions: {"rule":"repeated","type":"fixed32","id":5},
              },
            },
            RoundEffect: {
              fields: {
                result: {"type":"ResultCode","id":1},
                stored: {"type":"bool","id":2},
                has_debit: {"type":"bool","id":3},
                has_credit: {"type":"bool","id":4},
                ledger_number: {"type":"uint32","id":5},
                requested_units: {"type":"string","id":6},
                moved_units: {"type":"string","id":7},
                detail: {"type":"uint32","id":8},
                pending_units: {"type":"string","id":9},
                transaction_note: {"type":"bytes","id":10},
                split_note: {"type":"bytes","id":11},
                balances: {"type":"string","id":12},
              },
            },
            MovedId: {
              fields: {
                id: {"type":"string","id":1},
                transaction: {"type":"bool","id":2},
                to: {"type":"uint32","id":3},
              },
            },
            ChangeGuard: {
              fields: {
                key: {"type":"bytes","id":1},
                obeys_locks: {"type":"bool","id":2},
                keeps_limits: {"type":"bool","id":3},
              },
            },
            Accounting: {
              methods: {
                ListLedgers: {"requestType":"ListLedgersRequest","responseType":"ListLedgersResponse"},
                SetTimeZone: {"requestType":"SetTimeZoneRequest","responseType":"SetTimeZoneResponse"},
                GetTimeZones: {"requestType":"GetTimeZonesRequest","responseType":"GetTimeZonesResponse"},
                SetChart: {"requestType":"SetChartRequest","responseType":"ChartResponse"},
                GetChart: {"requestType":"GetChartRequest","responseType":"ChartResponse"},
                GetTotals: {"requestType":"GetTotalsRequest","responseType":"GetTotalsResponse"},
                GetSums: {"requestType":"GetSumsRequest","responseType":"GetSumsResponse"},
                GetReport: {"requestType":"GetReportRequest","responseType":"GetReportResponse"},
                ExportTrialBalance: {"requestType":"ExportTrialBalanceRequest","responseType":"CsvChunk","responseStream":true},
                ClosePeriod: {"requestType":"ClosePeriodRequest","responseType":"ClosePeriodResponse"},
                ListClosedPeriods: {"requestType":"ListClosedPeriodsRequest","responseType":"ListClosedPeriodsResponse"},
                GetBalanceProof: {"requestType":"GetBalanceProofRequest","responseType":"GetBalanceProofResponse"},
                Reconcile: {"requestType":"ReconcileRequest","responseType":"ReconcileResponse","responseStream":true},
                ExportJournal: {"requestType":"ExportJournalRequest","responseType":"JournalChunk","responseStream":true},
                GetStatement: {"requestType":"GetStatementRequest","responseType":"GetStatementResponse"},
                GetDailyBalances: {"requestType":"GetDailyBalancesRequest","responseType":"GetDailyBalancesResponse"},
                ImportTurn: {"requestType":"ImportTurnRequest","responseType":"ImportTurnResponse"},
              },
            },
            ListLedgersRequest: {
              fields: {
                consistency: {"type":"Consistency","id":1},
              },
            },
            LedgerInfo: {
              oneofs: {
                _default_min_balance: {
                  oneof: ["default_min_balance"],
                },
                _default_max_balance: {
                  oneof: ["default_max_balance"],
                },
                _closed_before: {
                  oneof: ["closed_before"],
                },
              },
              fields: {
                code: {"type":"string","id":1},
                scale: {"type":"uint32","id":2},
                auto_open: {"type":"bool","id":3},
                rounding: {"type":"Rounding","id":4},
                default_min_balance: {"type":"string","id":5,"options":{"proto3_optional":true}},
                default_max_balance: {"type":"string","id":6,"options":{"proto3_optional":true}},
                closed_before: {"type":"int64","id":7,"options":{"proto3_optional":true}},
                time_zone: {"type":"string","id":8},
              },
            },
            ListLedgersResponse: {
              fields: {
                ledgers: {"rule":"repeated","type":"LedgerInfo","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            SetTimeZoneRequest: {
              fields: {
                ledger: {"type":"string","id":1},
                time_zone: {"type":"string","id":2},
              },
            },
            SetTimeZoneResponse: {
              fields: {
                time_zone: {"type":"string","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            ZoneSubject: {
              fields: {
                ledgers: {"rule":"repeated","type":"string","id":1},
                accounts: {"rule":"repeated","type":"string","id":2},
                handles: {"rule":"repeated","type":"uint64","id":3},
                refers_to: {"type":"string","id":4},
                id: {"type":"string","id":5},
                opens: {"type":"string","id":6},
              },
            },
            GetTimeZonesRequest: {
              fields: {
                subjects: {"rule":"repeated","type":"ZoneSubject","id":1},
                consistency: {"type":"Consistency","id":2},
              },
            },
            GetTimeZonesResponse: {
              fields: {
                time_zones: {"rule":"repeated","type":"string","id":1},
              },
            },
            ChartEntrySpec: {
              oneofs: {
                _auto_open: {
                  oneof: ["auto_open"],
                },
                _min_balance: {
                  oneof: ["min_balance"],
                },
                _max_balance: {
                  oneof: ["max_balance"],
                },
                _locked: {
                  oneof: ["locked"],
                },
              },
              fields: {
                pattern: {"type":"string","id":1},
                type: {"type":"AccountType","id":2},
                auto_open: {"type":"bool","id":3,"options":{"proto3_optional":true}},
                min_balance: {"type":"string","id":4,"options":{"proto3_optional":true}},
                max_balance: {"type":"string","id":5,"options":{"proto3_optional":true}},
                spending_limits: {"rule":"repeated","type":"SpendingLimit","id":6},
                locked: {"type":"bool","id":20,"options":{"proto3_optional":true}},
              },
            },
            SetChartRequest: {
              oneofs: {
                _strict: {
                  oneof: ["strict"],
                },
              },
              fields: {
                ledger: {"type":"string","id":1},
                strict: {"type":"bool","id":2,"options":{"proto3_optional":true}},
                accounts: {"rule":"repeated","type":"ChartEntrySpec","id":3},
                replace_limits: {"type":"bool","id":4},
              },
            },
            GetChartRequest: {
              oneofs: {
                _account: {
                  oneof: ["account"],
                },
              },
              fields: {
                ledger: {"type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
                account: {"type":"string","id":3,"options":{"proto3_optional":true}},
              },
            },
            ChartResponse: {
              fields: {
                strict: {"type":"bool","id":1},
                accounts: {"rule":"repeated","type":"ChartEntrySpec","id":2},
                position: {"type":"ReadPosition","id":3},
              },
            },
            GetTotalsRequest: {
              oneofs: {
                _parent_account: {
                  oneof: ["parent_account"],
                },
              },
              fields: {
                ledger: {"type":"string","id":1},
                pattern: {"type":"string","id":2},
                at: {"type":"PointInTime","id":3},
                consistency: {"type":"Consistency","id":4},
                parent_account: {"type":"string","id":5,"options":{"proto3_optional":true}},
              },
            },
            GetTotalsResponse: {
              oneofs: {
                _debits_pending: {
                  oneof: ["debits_pending"],
                },
                _credits_pending: {
                  oneof: ["credits_pending"],
                },
                _available: {
                  oneof: ["available"],
                },
              },
              fields: {
                accounts: {"type":"uint64","id":1},
                debits_posted: {"type":"string","id":2},
                credits_posted: {"type":"string","id":3},
                posted: {"type":"string","id":4},
                position: {"type":"ReadPosition","id":5},
                debits_pending: {"type":"string","id":6,"options":{"proto3_optional":true}},
                credits_pending: {"type":"string","id":7,"options":{"proto3_optional":true}},
                available: {"type":"string","id":8,"options":{"proto3_optional":true}},
              },
            },
            GetSumsRequest: {
              oneofs: {
                _from: {
                  oneof: ["from"],
                },
                _to: {
                  oneof: ["to"],
                },
                _by: {
                  oneof: ["by"],
                },
                _conversion: {
                  oneof: ["conversion"],
                },
              },
              fields: {
                ledger: {"type":"string","id":1},
                pattern: {"type":"string","id":2},
                parent_account: {"type":"string","id":3},
                sum_by: {"rule":"repeated","type":"string","id":4},
                labels: {"rule":"repeated","type":"Label","id":5},
                from: {"type":"int64","id":6,"options":{"proto3_optional":true}},
                to: {"type":"int64","id":7,"options":{"proto3_optional":true}},
                by: {"type":"TimeBasis","id":8,"options":{"proto3_optional":true}},
                time_zone: {"type":"string","id":9},
                conversion: {"type":"Conversion","id":10,"options":{"proto3_optional":true}},
                consistency: {"type":"Consistency","id":11},
              },
            },
            SumValue: {
              oneofs: {
                _text: {
                  oneof: ["text"],
                },
              },
              fields: {
                text: {"type":"string","id":1,"options":{"proto3_optional":true}},
              },
            },
            Sum: {
              fields: {
                values: {"rule":"repeated","type":"SumValue","id":1},
                count: {"type":"uint64","id":2},
                debits: {"type":"string","id":3},
                credits: {"type":"string","id":4},
                change: {"type":"string","id":5},
              },
            },
            GetSumsResponse: {
              oneofs: {
                _conversion: {
                  oneof: ["conversion"],
                },
              },
              fields: {
                ledger: {"type":"string","id":1},
                rows: {"rule":"repeated","type":"Sum","id":2},
                rounding: {"type":"Sum","id":3},
                total: {"type":"Sum","id":4},
                conversion: {"type":"Conversion","id":5,"options":{"proto3_optional":true}},
                position: {"type":"ReadPosition","id":6},
              },
            },
            GetStatementRequest: {
              oneofs: {
                _from_offset: {
                  oneof: ["from_offset"],
                },
                _to_offset: {
                  oneof: ["to_offset"],
                },
                _from_time: {
                  oneof: ["from_time"],
                },
                _to_time: {
                  oneof: ["to_time"],
                },
                _by: {
                  oneof: ["by"],
                },
                _parent_account: {
                  oneof: ["parent_account"],
                },
                _ledger: {
                  oneof: ["ledger"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                group: {"type":"string","id":2},
                from_offset: {"type":"int64","id":4,"options":{"proto3_optional":true}},
                to_offset: {"type":"int64","id":5,"options":{"proto3_optional":true}},
                from_time: {"type":"uint64","id":6,"options":{"proto3_optional":true}},
                to_time: {"type":"uint64","id":7,"options":{"proto3_optional":true}},
                by: {"type":"TimeBasis","id":3,"options":{"proto3_optional":true}},
                newest_first: {"type":"bool","id":8},
                labels: {"rule":"repeated","type":"Label","id":9},
                page_size: {"type":"uint32","id":10},
                page_token: {"type":"string","id":11},
                consistency: {"type":"Consistency","id":12},
                parent_account: {"type":"string","id":13,"options":{"proto3_optional":true}},
                ledger: {"type":"string","id":14,"options":{"proto3_optional":true}},
              },
            },
            StatementRow: {
              fields: {
                id: {"type":"string","id":1},
                transaction: {"type":"string","id":2},
                kind: {"type":"string","id":3},
                labels: {"rule":"repeated","type":"Label","id":4},
                entry: {"type":"StatementEntry","id":5},
                other_accounts: {"rule":"repeated","type":"string","id":6},
                force: {"type":"bool","id":7},
                offset: {"type":"int64","id":8},
                timestamp: {"type":"uint64","id":9},
                effective_time: {"type":"uint64","id":10},
                code: {"type":"uint32","id":11},
                user_data: {"type":"uint64","id":12},
                metadata: {"type":"bytes","id":13},
              },
            },
            GetStatementResponse: {
              oneofs: {
                _accounts: {
                  oneof: ["accounts"],
                },
                _retired_before: {
                  oneof: ["retired_before"],
                },
              },
              fields: {
                rows: {"rule":"repeated","type":"StatementRow","id":1},
                next_page_token: {"type":"string","id":2},
                position: {"type":"ReadPosition","id":3},
                opening: {"type":"Balance","id":4},
                closing: {"type":"Balance","id":5},
                accounts: {"type":"uint32","id":6,"options":{"proto3_optional":true}},
                retired_before: {"type":"uint64","id":7,"options":{"proto3_optional":true}},
              },
            },
            GetDailyBalancesRequest: {
              oneofs: {
                _by: {
                  oneof: ["by"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                pattern: {"type":"string","id":3},
                from_day: {"type":"string","id":4},
                to_day: {"type":"string","id":5},
                time_zone: {"type":"string","id":6},
                by: {"type":"TimeBasis","id":7,"options":{"proto3_optional":true}},
                page_size: {"type":"uint32","id":8},
                page_token: {"type":"string","id":9},
                consistency: {"type":"Consistency","id":10},
              },
            },
            DailyBalance: {
              fields: {
                day: {"type":"string","id":1},
                posted: {"type":"string","id":2},
                debits_posted: {"type":"string","id":3},
                credits_posted: {"type":"string","id":4},
              },
            },
            GetDailyBalancesResponse: {
              fields: {
                ledger: {"type":"string","id":1},
                days: {"rule":"repeated","type":"DailyBalance","id":2},
                next_page_token: {"type":"string","id":3},
                position: {"type":"ReadPosition","id":4},
              },
            },
            ReportKind: {
              values: {
                TRIAL_BALANCE: 0,
                BALANCE_SHEET: 1,
                INCOME_STATEMENT: 2,
              },
            },
            GetReportRequest: {
              oneofs: {
                _from: {
                  oneof: ["from"],
                },
                _to: {
                  oneof: ["to"],
                },
                _by: {
                  oneof: ["by"],
                },
                _prefix: {
                  oneof: ["prefix"],
                },
                _conversion: {
                  oneof: ["conversion"],
                },
              },
              fields: {
                ledger: {"type":"string","id":1},
                kind: {"type":"ReportKind","id":2},
                from: {"type":"int64","id":3,"options":{"proto3_optional":true}},
                to: {"type":"int64","id":4,"options":{"proto3_optional":true}},
                by: {"type":"TimeBasis","id":5,"options":{"proto3_optional":true}},
                depth: {"type":"uint32","id":6},
                prefix: {"type":"string","id":7,"options":{"proto3_optional":true}},
                consistency: {"type":"Consistency","id":8},
                fiscal_year_start: {"type":"string","id":9},
                time_zone: {"type":"string","id":10},
                conversion: {"type":"Conversion","id":11,"options":{"proto3_optional":true}},
                accept: {"rule":"repeated","type":"string","id":12},
              },
            },
            Conversion: {
              fields: {
                base: {"type":"string","id":1},
                rates: {"rule":"repeated","type":"ExchangeRate","id":2},
                ledgers: {"rule":"repeated","type":"string","id":3},
              },
            },
            ExchangeRate: {
              fields: {
                ledger: {"type":"string","id":1},
                rate: {"type":"string","id":2},
              },
            },
            ReportRow: {
              fields: {
                name: {"type":"string","id":1},
                type: {"type":"AccountType","id":2},
                accounts: {"type":"uint64","id":3},
                opening: {"type":"string","id":4},
                debits: {"type":"string","id":5},
                credits: {"type":"string","id":6},
                closing: {"type":"string","id":7},
                amount: {"type":"string","id":8},
              },
            },
            GetReportResponse: {
              oneofs: {
                _conversion: {
                  oneof: ["conversion"],
                },
              },
              fields: {
                rows: {"rule":"repeated","type":"ReportRow","id":1},
                types: {"rule":"repeated","type":"ReportRow","id":2},
                total: {"type":"ReportRow","id":3},
                net_income: {"type":"string","id":4},
                closed: {"type":"bool","id":5},
                position: {"type":"ReadPosition","id":6},
                uncovered: {"type":"UncoveredAccounts","id":7},
                earnings: {"type":"Earnings","id":8},
                conversion: {"type":"Conversion","id":9,"options":{"proto3_optional":true}},
              },
            },
            UncoveredAccounts: {
              fields: {
                accounts: {"type":"uint64","id":1},
                names: {"rule":"repeated","type":"string","id":2},
              },
            },
            Earnings: {
              fields: {
                year_start: {"type":"int64","id":1},
                retained: {"type":"string","id":2},
                current_year: {"type":"string","id":3},
              },
            },
            ClosePeriodRequest: {
              fields: {
                ledger: {"type":"string","id":1},
                before: {"type":"int64","id":2},
                dry_run_before: {"type":"int64","id":3},
                accept: {"rule":"repeated","type":"string","id":4},
              },
            },
            ClosePreview: {
              oneofs: {
                _unswept_grants: {
                  oneof: ["unswept_grants"],
                },
                _closing_entries: {
                  oneof: ["closing_entries"],
                },
                _divided_day: {
                  oneof: ["divided_day"],
                },
              },
              fields: {
                already_closed: {"type":"bool","id":1},
                accounts: {"type":"uint64","id":2},
                uncovered_accounts: {"type":"uint64","id":3},
                totals: {"rule":"repeated","type":"TypeTotal","id":4},
                unswept_grants: {"type":"uint64","id":5,"options":{"proto3_optional":true}},
                closing_entries: {"type":"uint64","id":6,"options":{"proto3_optional":true}},
                divided_day: {"type":"uint64","id":7,"options":{"proto3_optional":true}},
              },
            },
            SignedSeal: {
              fields: {
                cluster_id: {"type":"string","id":1},
                node_id: {"type":"string","id":2},
                ledger: {"type":"string","id":3},
                scale: {"type":"uint32","id":4},
                before: {"type":"int64","id":5},
                accounts: {"type":"uint64","id":6},
                root: {"type":"bytes","id":7},
                totals_hash: {"type":"bytes","id":8},
                signature: {"type":"bytes","id":9},
              },
            },
            TypeTotal: {
              fields: {
                type: {"type":"AccountType","id":1},
                closing: {"type":"string","id":2},
              },
            },
            ClosedPeriodInfo: {
              fields: {
                before: {"type":"int64","id":1},
                closed_at: {"type":"int64","id":2},
                seal: {"type":"SignedSeal","id":3},
                totals: {"rule":"repeated","type":"TypeTotal","id":4},
                totals_salt: {"type":"bytes","id":5},
              },
            },
            ClosePeriodResponse: {
              fields: {
                period: {"type":"ClosedPeriodInfo","id":1},
                replayed: {"type":"bool","id":2},
                position: {"type":"ReadPosition","id":3},
                preview: {"type":"ClosePreview","id":4},
              },
            },
            ListClosedPeriodsRequest: {
              fields: {
                ledger: {"type":"string","id":1},
                consistency: {"type":"Consistency","id":2},
              },
            },
            ListClosedPeriodsResponse: {
              fields: {
                periods: {"rule":"repeated","type":"ClosedPeriodInfo","id":1},
                position: {"type":"ReadPosition","id":2},
              },
            },
            GetBalanceProofRequest: {
              oneofs: {
                _before: {
                  oneof: ["before"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                before: {"type":"int64","id":2,"options":{"proto3_optional":true}},
              },
            },
            GetBalanceProofResponse: {
              fields: {
                account: {"type":"string","id":1},
                balance: {"type":"string","id":2},
                salt: {"type":"bytes","id":3},
                index: {"type":"uint64","id":4},
                path: {"rule":"repeated","type":"bytes","id":5},
                seal: {"type":"SignedSeal","id":6},
              },
            },
            ReconcileRequest: {
              oneofs: {
                _days: {
                  oneof: ["days"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                file: {"type":"bytes","id":2},
                days: {"type":"uint32","id":3,"options":{"proto3_optional":true}},
                money_in: {"type":"Side","id":4},
                apply: {"type":"bool","id":5},
                book: {"type":"string","id":6},
                profile: {"type":"string","id":7},
                options: {"type":"string","id":8},
                format: {"type":"string","id":9},
                sheet: {"type":"string","id":10},
                derive_ids: {"type":"string","id":11},
                confirm: {"rule":"repeated","type":"string","id":12},
                match: {"rule":"repeated","type":"ManualMatch","id":13},
                unmatch: {"rule":"repeated","type":"string","id":14},
                book_lines: {"rule":"repeated","type":"string","id":15},
              },
            },
            ManualMatch: {
              fields: {
                line: {"type":"string","id":1},
                transfer: {"type":"string","id":2},
              },
            },
            ReconcileResponse: {
              fields: {
                summary: {"type":"ReconciliationSummary","id":1},
                matched: {"rule":"repeated","type":"MatchedLine","id":2},
                only_at_bank: {"rule":"repeated","type":"UnmatchedLine","id":3},
                only_in_ledger: {"rule":"repeated","type":"UnmatchedTransfer","id":4},
                refused: {"rule":"repeated","type":"RefusedLine","id":5},
                position: {"type":"ReadPosition","id":6},
              },
            },
            ReconciliationSummary: {
              fields: {
                account: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                money_in: {"type":"Side","id":3},
                balances: {"type":"ReconciledBalances","id":4},
                applied: {"type":"AppliedCounts","id":5},
                report: {"type":"ReconciliationReport","id":6},
              },
            },
            ReconciliationReport: {
              oneofs: {
                _first_day: {
                  oneof: ["first_day"],
                },
                _last_day: {
                  oneof: ["last_day"],
                },
                _adjusted_bank: {
                  oneof: ["adjusted_bank"],
                },
              },
              fields: {
                first_day: {"type":"string","id":1,"options":{"proto3_optional":true}},
                last_day: {"type":"string","id":2,"options":{"proto3_optional":true}},
                deposits_in_transit: {"type":"string","id":3},
                payments_in_transit: {"type":"string","id":4},
                adjusted_bank: {"type":"string","id":5,"options":{"proto3_optional":true}},
                adjusted_ledger: {"type":"string","id":6},
                earlier_unmatched: {"type":"uint32","id":7},
                is_earlier_partial: {"type":"bool","id":8},
              },
            },
            ReconciledBalances: {
              oneofs: {
                _bank: {
                  oneof: ["bank"],
                },
                _difference: {
                  oneof: ["difference"],
                },
                _unexplained: {
                  oneof: ["unexplained"],
                },
              },
              fields: {
                bank: {"type":"string","id":1,"options":{"proto3_optional":true}},
                ledger: {"type":"string","id":2},
                difference: {"type":"string","id":3,"options":{"proto3_optional":true}},
                only_at_bank: {"type":"string","id":4},
                only_in_ledger: {"type":"string","id":5},
                dated_later: {"type":"string","id":6},
                unexplained: {"type":"string","id":7,"options":{"proto3_optional":true}},
              },
            },
            AppliedCounts: {
              fields: {
                labelled: {"type":"uint32","id":1},
                booked: {"type":"uint32","id":2},
              },
            },
            MatchedLine: {
              oneofs: {
                _date: {
                  oneof: ["date"],
                },
              },
              fields: {
                line: {"type":"uint32","id":1},
                date: {"type":"string","id":2,"options":{"proto3_optional":true}},
                amount: {"type":"string","id":3},
                text: {"type":"string","id":4},
                transfer: {"type":"string","id":5},
                by: {"type":"string","id":6},
                key: {"type":"string","id":7},
              },
            },
            UnmatchedLine: {
              oneofs: {
                _date: {
                  oneof: ["date"],
                },
                _doubt: {
                  oneof: ["doubt"],
                },
              },
              fields: {
                line: {"type":"uint32","id":1},
                date: {"type":"string","id":2,"options":{"proto3_optional":true}},
                amount: {"type":"string","id":3},
                text: {"type":"string","id":4},
                doubt: {"type":"string","id":5,"options":{"proto3_optional":true}},
                candidates: {"rule":"repeated","type":"string","id":6},
                key: {"type":"string","id":7},
              },
            },
            UnmatchedTransfer: {
              fields: {
                transfer: {"type":"string","id":1},
                date: {"type":"string","id":2},
                amount: {"type":"string","id":3},
              },
            },
            RefusedLine: {
              fields: {
                line: {"type":"uint32","id":1},
                result: {"type":"string","id":2},
                message: {"type":"string","id":3},
              },
            },
            ExportJournalRequest: {
              oneofs: {
                _from: {
                  oneof: ["from"],
                },
                _to: {
                  oneof: ["to"],
                },
              },
              fields: {
                ledger: {"type":"string","id":1},
                format: {"type":"string","id":2},
                from: {"type":"int64","id":3,"options":{"proto3_optional":true}},
                to: {"type":"int64","id":4,"options":{"proto3_optional":true}},
                consistency: {"type":"Consistency","id":5},
                time_zone: {"type":"string","id":6},
                fiscal_year_start: {"type":"string","id":7},
              },
            },
            JournalChunk: {
              fields: {
                data: {"type":"bytes","id":1},
                time_zone: {"type":"string","id":2},
                fiscal_year_start: {"type":"string","id":3},
              },
            },
            ExportTrialBalanceRequest: {
              fields: {
                report: {"type":"GetReportRequest","id":1},
                details: {"type":"bool","id":2},
              },
            },
            CsvChunk: {
              fields: {
                data: {"type":"bytes","id":1},
              },
            },
            ImportTurnRequest: {
              fields: {
                step: {"type":"string","id":1},
                id: {"type":"string","id":2},
                accounts: {"rule":"repeated","type":"string","id":3},
                journal: {"type":"bool","id":4},
              },
            },
            ImportTurnResponse: {
              fields: {
                granted: {"type":"bool","id":1},
                lease_ms: {"type":"uint32","id":2},
                key: {"type":"string","id":3},
              },
            },
            Events: {
              methods: {
                ListEvents: {"requestType":"EventsRequest","responseType":"EventsResponse"},
                WatchEvents: {"requestType":"EventsRequest","responseType":"EventsResponse","responseStream":true},
              },
            },
            EventsRequest: {
              oneofs: {
                _from_time: {
                  oneof: ["from_time"],
                },
              },
              fields: {
                after: {"type":"string","id":1},
                from_time: {"type":"uint64","id":2,"options":{"proto3_optional":true}},
                types: {"rule":"repeated","type":"string","id":3},
                accounts: {"rule":"repeated","type":"string","id":4},
                ledgers: {"rule":"repeated","type":"string","id":5},
                page_size: {"type":"uint32","id":6},
                newest_first: {"type":"bool","id":7},
              },
            },
            EventsResponse: {
              fields: {
                events: {"rule":"repeated","type":"Event","id":1},
                next_cursor: {"type":"string","id":2},
                has_more: {"type":"bool","id":3},
                newest_first: {"type":"bool","id":4},
              },
            },
            EventList: {
              fields: {
                events: {"rule":"repeated","type":"Event","id":1},
              },
            },
            Event: {
              fields: {
                id: {"type":"string","id":1},
                type: {"type":"string","id":2},
                time: {"type":"uint64","id":3},
                cursor: {"type":"string","id":4},
                transfer: {"type":"EventTransfer","id":5},
                transaction: {"type":"EventTransaction","id":6},
                account: {"type":"EventAccount","id":7},
                period: {"type":"EventPeriod","id":8},
                balances: {"rule":"repeated","type":"EventBalance","id":9},
              },
            },
            EventBalance: {
              oneofs: {
                _available: {
                  oneof: ["available"],
                },
                _spendable: {
                  oneof: ["spendable"],
                },
              },
              fields: {
                account: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                posted: {"type":"string","id":3},
                available: {"type":"string","id":4,"options":{"proto3_optional":true}},
                spendable: {"type":"string","id":5,"options":{"proto3_optional":true}},
              },
            },
            EventTransfer: {
              fields: {
                id: {"type":"string","id":1},
                debit_account: {"type":"string","id":2},
                credit_account: {"type":"string","id":3},
                ledger: {"type":"string","id":4},
                amount: {"type":"string","id":5},
                amount_moved: {"type":"string","id":6},
                amount_held: {"type":"string","id":7},
                amount_released: {"type":"string","id":8},
                kind: {"type":"string","id":9},
                result: {"type":"string","id":10},
                balancing: {"type":"bool","id":11},
                force: {"type":"bool","id":12},
                code: {"type":"uint32","id":13},
                user_data: {"type":"uint64","id":14},
                metadata: {"type":"bytes","id":15},
                labels: {"rule":"repeated","type":"Label","id":16},
                label_change: {"type":"EventLabelChange","id":17},
                offset: {"type":"int64","id":18},
                timestamp: {"type":"uint64","id":19},
                effective_time: {"type":"uint64","id":20},
                imported_time: {"type":"uint64","id":21},
                timeout_ms: {"type":"uint64","id":22},
                pending_id: {"type":"string","id":23},
                reverses: {"type":"string","id":24},
                transaction: {"type":"string","id":25},
                subject: {"type":"string","id":26},
              },
            },
            EventTransaction: {
              fields: {
                id: {"type":"string","id":1},
                result: {"type":"string","id":2},
                labels: {"rule":"repeated","type":"Label","id":3},
                label_change: {"type":"EventLabelChange","id":4},
                transfers: {"rule":"repeated","type":"EventTransfer","id":5},
                pending_id: {"type":"string","id":6},
                reverses: {"type":"string","id":7},
                requested: {"type":"EventRequest","id":8},
                abridged: {"type":"bool","id":9},
              },
            },
            EventRequest: {
              fields: {
                amount: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                debit_accounts: {"rule":"repeated","type":"string","id":3},
                credit_accounts: {"rule":"repeated","type":"string","id":4},
              },
            },
            EventLabelChange: {
              fields: {
                set: {"rule":"repeated","type":"Label","id":1},
                deleted: {"rule":"repeated","type":"string","id":2},
              },
            },
            EventAccount: {
              oneofs: {
                _min_balance: {
                  oneof: ["min_balance"],
                },
                _max_balance: {
                  oneof: ["max_balance"],
                },
                _closed: {
                  oneof: ["closed"],
                },
                _frozen: {
                  oneof: ["frozen"],
                },
                _user_data: {
                  oneof: ["user_data"],
                },
                _metadata: {
                  oneof: ["metadata"],
                },
                _imported_time: {
                  oneof: ["imported_time"],
                },
                _freeze_locked: {
                  oneof: ["freeze_locked"],
                },
                _limits_locked: {
                  oneof: ["limits_locked"],
                },
                _grant: {
                  oneof: ["grant"],
                },
              },
              fields: {
                name: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                min_balance: {"type":"string","id":3,"options":{"proto3_optional":true}},
                max_balance: {"type":"string","id":4,"options":{"proto3_optional":true}},
                closed: {"type":"bool","id":5,"options":{"proto3_optional":true}},
                frozen: {"type":"string","id":6,"options":{"proto3_optional":true}},
                spending_limits: {"type":"SpendingLimits","id":7},
                labels: {"rule":"repeated","type":"Label","id":8},
                label_change: {"type":"EventLabelChange","id":9},
                user_data: {"type":"uint64","id":10,"options":{"proto3_optional":true}},
                metadata: {"type":"bytes","id":11,"options":{"proto3_optional":true}},
                imported_time: {"type":"uint64","id":12,"options":{"proto3_optional":true}},
                subject: {"type":"string","id":13},
                freeze_locked: {"type":"bool","id":14,"options":{"proto3_optional":true}},
                limits_locked: {"type":"bool","id":15,"options":{"proto3_optional":true}},
                grant: {"type":"GrantTerms","id":16,"options":{"proto3_optional":true}},
              },
            },
            EventPeriod: {
              fields: {
                ledger: {"type":"string","id":1},
                before: {"type":"uint64","id":2},
                subject: {"type":"string","id":3},
              },
            },
          },
        },
      },
    },
    cluster: {
      nested: {
        v1: {
          options: {"go_package":"ledger-node/cluster/v1;clusterv1","java_multiple_files":true,"java_package":"ledgernode.cluster.v1"},
          nested: {
            Cluster: {
              methods: {
                Status: {"requestType":"StatusRequest","responseType":"StatusResponse"},
                CheckHealth: {"requestType":"CheckHealthRequest","responseType":"CheckHealthResponse"},
                Audit: {"requestType":"AuditRequest","responseType":"AuditResponse"},
                Members: {"requestType":"MembersRequest","responseType":"MembersResponse"},
                TransferLeadership: {"requestType":"TransferLeadershipRequest","responseType":"TransferLeadershipResponse"},
                AddMember: {"requestType":"AddMemberRequest","responseType":"AddMemberResponse"},
                RemoveMember: {"requestType":"RemoveMemberRequest","responseType":"RemoveMemberResponse"},
                ListPartitions: {"requestType":"ListPartitionsRequest","responseType":"ListPartitionsResponse"},
                SetPartitionReplicas: {"requestType":"SetPartitionReplicasRequest","responseType":"SetPartitionReplicasResponse"},
                TakeSnapshot: {"requestType":"TakeSnapshotRequest","responseType":"TakeSnapshotResponse"},
                Backup: {"requestType":"BackupRequest","responseType":"BackupChunk","responseStream":true},
                Sql: {"requestType":"SqlRequest","responseType":"SqlResponse"},
                CreateAccessKey: {"requestType":"CreateAccessKeyRequest","responseType":"CreateAccessKeyResponse"},
                ListAccessKeys: {"requestType":"ListAccessKeysRequest","responseType":"ListAccessKeysResponse"},
                RevokeAccessKey: {"requestType":"RevokeAccessKeyRequest","responseType":"RevokeAccessKeyResponse"},
                GetPolicy: {"requestType":"GetPolicyRequest","responseType":"GetPolicyResponse"},
                SetPolicy: {"requestType":"SetPolicyRequest","responseType":"SetPolicyResponse"},
              },
            },
            StatusRequest: {
              fields: {
                state_hash: {"type":"bool","id":1},
                node_name: {"type":"string","id":2},
              },
            },
            GroupStatus: {
              fields: {
                group: {"type":"uint32","id":1},
                role: {"type":"string","id":2},
                term: {"type":"uint64","id":3},
                leader: {"type":"string","id":4},
                first_index: {"type":"uint64","id":5},
                last_index: {"type":"uint64","id":6},
                commit_index: {"type":"uint64","id":7},
                applied_index: {"type":"uint64","id":8},
                snapshot_index: {"type":"uint64","id":9},
                next_offset: {"type":"uint64","id":10},
                state_hash: {"type":"string","id":11},
                rules_version: {"type":"uint32","id":12},
                rules_known: {"type":"uint32","id":13},
                max_rules_version: {"type":"uint32","id":14},
              },
            },
            StatusResponse: {
              fields: {
                cluster_id: {"type":"string","id":1},
                node_name: {"type":"string","id":2},
                node_id: {"type":"string","id":3},
                version: {"type":"string","id":4},
                groups: {"rule":"repeated","type":"GroupStatus","id":5},
                projection_lag_records: {"type":"uint64","id":6},
                projection: {"type":"string","id":7},
                disk_full: {"type":"bool","id":8},
                disk_free_bytes: {"type":"uint64","id":9},
                disk_stalled: {"type":"bool","id":11},
                public_key: {"type":"bytes","id":10},
                archive: {"type":"string","id":85},
                archive_lag_ms: {"type":"uint64","id":86},
                forwards_calls: {"type":"bool","id":87},
              },
            },
            CheckHealthRequest: {
              fields: {
              },
            },
            HealthProblem: {
              fields: {
                check: {"type":"string","id":1},
                cause: {"type":"string","id":2},
                node: {"type":"string","id":3},
                message: {"type":"string","id":4},
                advice: {"type":"string","id":5},
              },
            },
            CheckHealthResponse: {
              fields: {
                problems: {"rule":"repeated","type":"HealthProblem","id":1},
                audit_passed_at: {"type":"uint64","id":2},
                warnings: {"rule":"repeated","type":"HealthProblem","id":3},
              },
            },
            AuditRequest: {
              fields: {
                run: {"type":"uint64","id":1},
                node_name: {"type":"string","id":2},
              },
            },
            AuditDifference: {
              fields: {
                cause: {"type":"string","id":1},
                ledger: {"type":"string","id":2},
                partitions: {"rule":"repeated","type":"uint32","id":3},
                amount: {"type":"string","id":4},
                requests: {"rule":"repeated","type":"string","id":5},
                message: {"type":"string","id":6},
                advice: {"type":"string","id":7},
              },
            },
            AuditResponse: {
              fields: {
                run: {"type":"uint64","id":1},
                done: {"type":"bool","id":2},
                step: {"type":"string","id":3},
                percent: {"type":"uint32","id":4},
                differences: {"rule":"repeated","type":"AuditDifference","id":5},
                unchecked: {"rule":"repeated","type":"string","id":6},
              },
            },
            MembersRequest: {
              fields: {
              },
            },
            Member: {
              fields: {
                name: {"type":"string","id":1},
                node_id: {"type":"string","id":2},
                rpc_addr: {"type":"string","id":3},
                gossip_addr: {"type":"string","id":4},
                suffrage: {"type":"string","id":5},
                liveness: {"type":"string","id":6},
                is_leader: {"type":"bool","id":7},
                zone: {"type":"string","id":8},
              },
            },
            MembersResponse: {
              fields: {
                members: {"rule":"repeated","type":"Member","id":1},
              },
            },
            TransferLeadershipRequest: {
              fields: {
                node_name: {"type":"string","id":1},
              },
            },
            TransferLeadershipResponse: {
              fields: {
                leader: {"type":"string","id":1},
              },
            },
            AddMemberRequest: {
              fields: {
                node_name: {"type":"string","id":1},
              },
            },
            AddMemberResponse: {
              fields: {
              },
            },
            RemoveMemberRequest: {
              fields: {
                node_name: {"type":"string","id":1},
              },
            },
            RemoveMemberResponse: {
              fields: {
              },
            },
            ListPartitionsRequest: {
              fields: {
              },
            },
            LedgerPartition: {
              fields: {
                partition: {"type":"uint32","id":1},
                leader: {"type":"string","id":2},
                nodes: {"rule":"repeated","type":"string","id":3},
                moving: {"type":"bool","id":4},
              },
            },
            ListPartitionsResponse: {
              fields: {
                partitions: {"rule":"repeated","type":"LedgerPartition","id":1},
                replicas: {"type":"uint32","id":2},
              },
            },
            SetPartitionReplicasRequest: {
              fields: {
                replicas: {"type":"uint32","id":1},
              },
            },
            SetPartitionReplicasResponse: {
              fields: {
              },
            },
            TakeSnapshotRequest: {
              fields: {
                node_name: {"type":"string","id":1},
              },
            },
            TakeSnapshotResponse: {
              fields: {
                index: {"type":"uint64","id":1},
              },
            },
            SqlRequest: {
              fields: {
                statement: {"type":"string","id":1},
                max_rows: {"type":"uint32","id":2},
                token: {"type":"string","id":3},
                parameters: {"rule":"repeated","type":"SqlValue","id":4},
                node_name: {"type":"string","id":5},
                time_zone: {"type":"string","id":6},
                consistency: {"type":"ledger.v1.Consistency","id":7},
              },
            },
            SqlValue: {
              fields: {
                is_null: {"type":"bool","id":1},
                text: {"type":"string","id":2},
              },
            },
            SqlRow: {
              fields: {
                values: {"rule":"repeated","type":"SqlValue","id":1},
              },
            },
            SqlResponse: {
              fields: {
                columns: {"rule":"repeated","type":"string","id":1},
                rows: {"rule":"repeated","type":"SqlRow","id":2},
                truncated: {"type":"bool","id":3},
                offset: {"type":"int64","id":4},
                offsets: {"rule":"repeated","type":"int64","id":5},
                time_zone: {"type":"string","id":6},
              },
            },
            BackupRequest: {
              fields: {
              },
            },
            BackupChunk: {
              fields: {
                data: {"type":"bytes","id":1},
                expected_bytes: {"type":"uint64","id":2},
              },
            },
            CreateAccessKeyRequest: {
              fields: {
                name: {"type":"string","id":1},
              },
            },
            CreateAccessKeyResponse: {
              fields: {
                key: {"type":"string","id":1},
              },
            },
            ListAccessKeysRequest: {
              fields: {
              },
            },
            AccessKey: {
              fields: {
                name: {"type":"string","id":1},
                created_at: {"type":"uint64","id":2},
                created_by: {"type":"string","id":3},
              },
            },
            ListAccessKeysResponse: {
              fields: {
                keys: {"rule":"repeated","type":"AccessKey","id":1},
              },
            },
            RevokeAccessKeyRequest: {
              fields: {
                name: {"type":"string","id":1},
              },
            },
            RevokeAccessKeyResponse: {
              fields: {
              },
            },
            GetPolicyRequest: {
              fields: {
              },
            },
            GetPolicyResponse: {
              fields: {
                policy: {"type":"string","id":1},
              },
            },
            SetPolicyRequest: {
              fields: {
                policy: {"type":"string","id":1},
              },
            },
            SetPolicyResponse: {
              fields: {
              },
            },
          },
        },
      },
    },
  },
};

/** What each file imports and declares, which SCHEMA does not say. */
export const FILES = [
  {
    "name": "log/v1/log.proto",
    "package": "log.v1",
    "imports": [],
    "declares": [
      "Log",
      "Record",
      "ProduceRequest",
      "ProduceResponse",
      "ConsumeRequest",
      "RecordFilter",
      "ConsumeResponse",
      "GetServersRequest",
      "GetServersResponse",
      "Server",
      "Stream",
      "CreateStreamRequest",
      "CreateStreamResponse",
      "SetStreamRetentionRequest",
      "SetStreamRetentionResponse",
      "ListStreamsRequest",
      "ListStreamsResponse",
      "DescribeStreamRequest",
      "DescribeStreamResponse",
      "Consumer",
      "ConsumerMember",
      "StreamPartition",
      "ConsumerPosition",
      "DeleteStreamRequest",
      "DeleteStreamResponse",
      "JoinConsumerRequest",
      "PartitionPosition",
      "JoinConsumerResponse",
      "ResetConsumerRequest",
      "ResetConsumerResponse",
      "UpdateConsumerRequest",
      "UpdateConsumerResponse",
      "DeleteConsumerRequest",
      "DeleteConsumerResponse",
      "CreateWebhookRequest",
      "CreateWebhookResponse",
      "ListWebhooksRequest",
      "ListWebhooksResponse",
      "Webhook",
      "UpdateWebhookRequest",
      "UpdateWebhookResponse",
      "DeleteWebhookRequest",
      "DeleteWebhookResponse",
      "PauseWebhookRequest",
      "PauseWebhookResponse",
      "ResumeWebhookRequest",
      "ResumeWebhookResponse",
      "RotateWebhookSecretRequest",
      "RotateWebhookSecretResponse"
    ]
  },
  {
    "name": "ledger/v1/ledger.proto",
    "package": "ledger.v1",
    "imports": [
      "ledger/v1/record.proto"
    ],
    "declares": [
      "Ledger",
      "Rounding",
      "ConsistencyLevel",
      "Consistency",
      "ReadPosition",
      "LedgerSpec",
      "CreateLedgersRequest",
      "CreateLedgersResponse",
      "AccountSpec",
      "GrantTerms",
      "SpendingLimits",
      "SpendingLimit",
      "OpenAccountsRequest",
      "OpenAccountsResponse",
      "OpenAccountResult",
      "LimitChange",
      "AccountUpdate",
      "UpdateAccountsRequest",
      "UpdateAccountsResponse",
      "ItemResult",
      "TransferKind",
      "Transfer",
      "CreateTransfersRequest",
      "TransferResult",
      "GroupResult",
      "CreateTransfersResponse",
      "DryRunRequest",
      "DryRunResponse",
      "Account",
      "Balance",
      "GetAccountRequest",
      "GetAccountResponse",
      "LateChanges",
      "LateChange",
      "TimeBasis",
      "PointInTime",
      "GetBalanceRequest",
      "GetBalanceResponse",
      "GrantBalance",
      "GetBalancesRequest",
      "GetBalancesResponse",
      "GetProofRequest",
      "GetProofResponse",
      "GetHeadRequest",
      "SignedHead",
      "GetCheckpointRequest",
      "GetCheckpointResponse",
      "GetConsistencyProofRequest",
      "GetConsistencyProofResponse",
      "WatchBalancesRequest",
      "WatchBalancesResponse",
      "ListSagasRequest",
      "ListSagasResponse",
      "Saga",
      "ListAccountsRequest",
      "BalanceFilter",
      "Funds",
      "ListAccountsResponse",
      "Side",
      "ListTransfersRequest",
      "ListTransfersResponse",
      "ListedTransfer",
      "StatementEntry",
      "GetTransferRequest",
      "TransferView",
      "HoldStatus",
      "Hold",
      "GetTransferResponse",
      "SubmitBatchRequest",
      "SubmitBatchResponse",
      "RowAmount",
      "RowResult",
      "BatchCallsRequest",
      "BatchedCall",
      "BatchCallsResponse",
      "BatchedResult",
      "BatchError",
      "Condition",
      "SendRequest",
      "SendSource",
      "SendDestination",
      "FollowUpRequest",
      "TransactionResponse",
      "SettleRequest",
      "SettleResponse",
      "TransactionLeg",
      "GetTransactionRequest",
      "GetTransactionResponse",
      "TransactionMember",
      "TransactionTotals",
      "ListHoldsRequest",
      "ListHoldsResponse",
      "LabelTransferRequest"
    ]
  },
  {
    "name": "ledger/v1/accounting.proto",
    "package": "ledger.v1",
    "imports": [
      "ledger/v1/ledger.proto",
      "ledger/v1/record.proto"
    ],
    "declares": [
      "Accounting",
      "ListLedgersRequest",
      "LedgerInfo",
      "ListLedgersResponse",
      "SetTimeZoneRequest",
      "SetTimeZoneResponse",
      "ZoneSubject",
      "GetTimeZonesRequest",
      "GetTimeZonesResponse",
      "ChartEntrySpec",
      "SetChartRequest",
      "GetChartRequest",
      "ChartResponse",
      "GetTotalsRequest",
      "GetTotalsResponse",
      "GetSumsRequest",
      "SumValue",
      "Sum",
      "GetSumsResponse",
      "GetStatementRequest",
      "StatementRow",
      "GetStatementResponse",
      "GetDailyBalancesRequest",
      "DailyBalance",
      "GetDailyBalancesResponse",
      "ReportKind",
      "GetReportRequest",
      "Conversion",
      "ExchangeRate",
      "ReportRow",
      "GetReportResponse",
      "UncoveredAccounts",
      "Earnings",
      "ClosePeriodRequest",
      "ClosePreview",
      "SignedSeal",
      "TypeTotal",
      "ClosedPeriodInfo",
      "ClosePeriodResponse",
      "ListClosedPeriodsRequest",
      "ListClosedPeriodsResponse",
      "GetBalanceProofRequest",
      "GetBalanceProofResponse",
      "ReconcileRequest",
      "ManualMatch",
      "ReconcileResponse",
      "ReconciliationSummary",
      "ReconciliationReport",
      "ReconciledBalances",
      "AppliedCounts",
      "MatchedLine",
      "UnmatchedLine",
      "UnmatchedTransfer",
      "RefusedLine",
      "ExportJournalRequest",
      "JournalChunk",
      "ExportTrialBalanceRequest",
      "CsvChunk",
      "ImportTurnRequest",
      "ImportTurnResponse"
    ]
  },
  {
    "name": "ledger/v1/events.proto",
    "package": "ledger.v1",
    "imports": [
      "ledger/v1/ledger.proto",
      "ledger/v1/record.proto"
    ],
    "declares": [
      "Events",
      "EventsRequest",
      "EventsResponse",
      "EventList",
      "Event",
      "EventBalance",
      "EventTransfer",
      "EventTransaction",
      "EventRequest",
      "EventLabelChange",
      "EventAccount",
      "EventPeriod"
    ]
  },
  {
    "name": "cluster/v1/cluster.proto",
    "package": "cluster.v1",
    "imports": [
      "ledger/v1/ledger.proto"
    ],
    "declares": [
      "Cluster",
      "StatusRequest",
      "GroupStatus",
      "StatusResponse",
      "CheckHealthRequest",
      "HealthProblem",
      "CheckHealthResponse",
      "AuditRequest",
      "AuditDifference",
      "AuditResponse",
      "MembersRequest",
      "Member",
      "MembersResponse",
      "TransferLeadershipRequest",
      "TransferLeadershipResponse",
      "AddMemberRequest",
      "AddMemberResponse",
      "RemoveMemberRequest",
      "RemoveMemberResponse",
      "ListPartitionsRequest",
      "LedgerPartition",
      "ListPartitionsResponse",
      "SetPartitionReplicasRequest",
      "SetPartitionReplicasResponse",
      "TakeSnapshotRequest",
      "TakeSnapshotResponse",
      "SqlRequest",
      "SqlValue",
      "SqlRow",
      "SqlResponse",
      "BackupRequest",
      "BackupChunk",
      "CreateAccessKeyRequest",
      "CreateAccessKeyResponse",
      "ListAccessKeysRequest",
      "AccessKey",
      "ListAccessKeysResponse",
      "RevokeAccessKeyRequest",
      "RevokeAccessKeyResponse",
      "GetPolicyRequest",
      "GetPolicyResponse",
      "SetPolicyRequest",
      "SetPolicyResponse"
    ]
  },
  {
    "name": "ledger/v1/record.proto",
    "package": "ledger.v1",
    "imports": [],
    "declares": [
      "ResultCode",
      "LogRecord",
      "SeenOffset",
      "CreateLedger",
      "OpenAccount",
      "LoggedGrant",
      "UpdateAccount",
      "LoggedSpendingLimits",
      "LoggedSpendingLimit",
      "LoggedTimeZone",
      "LoggedOffsetChange",
      "ExpireHold",
      "UsePlacementKeys",
      "SetReplication",
      "SetDedupAge",
      "CreateAccessKey",
      "RevokeAccessKey",
      "SetAccessPolicy",
      "CreateStream",
      "DeleteStream",
      "PlaceGroup",
      "CommitPositions",
      "ConsumerPosition",
      "DeleteConsumer",
      "UpdateConsumer",
      "ConsumerFilter",
      "CreateWebhook",
      "UpdateWebhook",
      "DeleteWebhook",
      "ReportWebhook",
      "RotateWebhookSecret",
      "StartCrossing",
      "CheckCrossing",
      "ClaimId",
      "Proposal",
      "ReserveCrossing",
      "DecideCrossing",
      "SettleCrossing",
      "ResolveCrossing",
      "FinishCrossings",
      "TransferCommand",
      "Label",
      "Labels",
      "LabelChange",
      "LabelTransfer",
      "Conditions",
      "LoggedCondition",
      "Split",
      "SplitRequest",
      "SplitCover",
      "SplitSettlement",
      "SplitOpenHold",
      "SplitListedHold",
      "SplitSource",
      "SplitDestination",
      "SplitTarget",
      "Outcome",
      "AccountType",
      "SetChart",
      "ChartEntry",
      "ClosePeriod",
      "SealPeriod",
      "SetTimeZone",
      "LockRows",
      "CommitRound",
      "RoundDelivery",
      "ApplyRound",
      "RoundEffect",
      "MovedId",
      "ChangeGuard"
    ]
  }
];
