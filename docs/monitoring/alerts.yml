# Generated from the list of alarms by `manage.py prometheus_rules`. Do not edit it.
#
# Alert rules over /metrics for sites that use Prometheus. Most of them repeat the open incidents of the monitor
# (`manage.py run_watchman`): one alert for each cause, after the same time. The first group notices when the site or
# the monitor itself is down. Every web host exports the same metrics, so each expression takes one value, whatever the
# number of hosts.
groups:
  - name: winecellar-outside
    rules:
      - alert: WinecellarAway
        expr: 'up{job="winecellar"} == 0'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: '/metrics does not answer. The web server or the database is down.'
          runbook: docs/runbooks/postgres-failover.md
      - alert: WatchmanSilent
        expr: 'min(jobs_process_last_sign_seconds{kind="watchman"}) > 60 or max(absent(jobs_process_last_sign_seconds{kind="watchman"}))'
        for: 180s
        labels: {severity: page}
        annotations:
          summary: 'No monitor is running. Prometheus repeats what it found last.'
          runbook: docs/runbooks/scheduler-dead.md

  - name: winecellar-incidents
    rules:
      - alert: ConnectionsShort
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="connections-short"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/postgres-failover.md
      - alert: HorizonHeld
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="horizon-held"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/xmin-horizon.md
      - alert: DeadRows
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="dead-rows"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/xmin-horizon.md
      - alert: NotifyQueueFilling
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="notify-queue-filling"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/xmin-horizon.md
      - alert: SiteWasOff
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="site-was-off"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/site-was-off.md
      - alert: NoWorker
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="no-worker"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/no-worker.md
      - alert: SchedulerSilent
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="scheduler-silent"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/scheduler-dead.md
      - alert: CheckFailing
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="check-failing"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/scheduler-dead.md
      - alert: ProviderAway
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="provider-away"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/provider-brownout.md
      - alert: SubscriptionUnserved
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="subscription-unserved"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/no-worker.md
      - alert: QueueLate
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="queue-late"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/queue-behind.md
      - alert: TypeUnknown
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="type-unknown"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/deploy.md
      - alert: ConnectionRefused
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="connection-refused"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/postgres-failover.md
      - alert: OutOfSpace
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="out-of-space"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/postgres-failover.md
      - alert: PartitionHot
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="partition-hot"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/hot-partition.md
      - alert: MessageCycling
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="message-cycling"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/poison-message.md
      - alert: QueueBehind
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="queue-behind"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/queue-behind.md
      - alert: QueueGrowing
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="queue-growing"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/queue-behind.md
      - alert: ArrivalsStopped
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="arrivals-stopped"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/queue-behind.md
      - alert: SubscriptionPaused
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="subscription-suspended"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/queue-behind.md
      - alert: TypeUnsubscribed
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="type-unsubscribed"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/new-subscription.md
      - alert: RouteNotMigrated
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="route-not-migrated"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/new-subscription.md
      - alert: DeadLettersOverdue
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="dead-letters-overdue"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/dead-letters.md
      - alert: DeadLettersUndecided
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="dead-letters-undecided"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/dead-letters.md
      - alert: DeadLettersWaiting
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="dead-letters-waiting"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/dead-letters.md
      - alert: ClockWasAhead
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="clock-was-ahead"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/clock-was-ahead.md
      - alert: SlotUnnoticed
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="slot-unnoticed"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/scheduler-dead.md
      - alert: JobStuck
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="job-stuck"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/nightly-job-late.md
      - alert: JobOverdue
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="job-overdue"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/nightly-job-late.md
      - alert: JobFailed
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="job-failed"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/nightly-job-late.md
      - alert: JobSlow
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="job-slow"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/nightly-job-late.md
      - alert: DiskFull
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="disk-full"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/disk.md
      - alert: DiskAlmostFull
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="disk-almost-full"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/disk.md
      - alert: DiskFilling
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="disk-filling"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/disk.md
      - alert: PurchaseNeedsPerson
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="purchase-needs-person"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: PurchaseDisputed
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="purchase-disputed"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: PurchaseSlow
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="purchase-slow"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: SellerPaused
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="seller-paused"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: OrderUnsent
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="order-unsent"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: OrderUnshipped
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="order-unshipped"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: OrderUnchecked
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="order-unchecked"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: OrderInDoubt
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="order-in-doubt"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: PaymentWithoutOrder
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="payment-without-order"})'
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: TransferUnsettled
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="transfer-unsettled"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/purchases.md
      - alert: PricesMissing
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="prices-missing"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/missing-prices.md
      - alert: ColumnsUnclear
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="columns-unclear"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/unclear-columns.md
      - alert: RatesOld
        expr: 'max without (instance, job) (jobs_incident_open_seconds{alarm="rates-old"})'
        labels: {severity: warn}
        annotations:
          summary: '{{ $labels.title }}'
          runbook: docs/runbooks/old-rates.md
