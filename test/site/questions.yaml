# Questions in the words of a reader who does not know troupe's terms, each with the sections that
# answer it. The site's search must list one of them among its first five results.
#
# The questions are model-written and model-labelled. The search was tuned on them, so they detect
# regressions and do not measure how well it answers new questions.
#
# A section is a page's file name and a heading's anchor. A name alone means the page's introduction.
how do I add this library to my package.json:
  - use_it_in_a_project#install-troupe-in-a-project
deploy with Next.js standalone:
  - use_it_in_a_project#bundle-with-esbuild-rollup-vite-or-webpack
bring a component back automatically after an exception:
  - supervision#restart-a-crashed-actor
wait longer and longer between attempts to come back up:
  - supervision#delay-restarts-with-exponential-backoff
it keeps dying and starting over forever:
  - supervision#restart-limits-and-crash-loops
one object per customer id:
  - an_actor_for_each_user#find-or-start-an-actor-on-demand
  - an_actor_for_each_user
  - README#run-an-actor-for-each-key
evict inactive entries from memory:
  - an_actor_for_each_user#stop-idle-sessions-with-a-timeout
make sure a cron job does not run twice with several pods:
  - singleton
  - singleton#define-a-singleton
which SQL table and grants does the lock need:
  - singleton#prepare-the-database
offload heavy computation so the event loop is not blocked:
  - threads_and_pools
  - threads_and_pools#run-tasks-in-a-worker-pool
  - threads_and_pools#run-an-actor-in-a-worker-thread
cap how much RAM a worker may use:
  - threads_and_pools#memory-limits
can I pass a function or class instance as an argument:
  - threads_and_pools#data-types-that-you-can-send-between-threads
show percent complete of a long job:
  - threads_and_pools#stream-results-and-report-progress-from-a-worker
send something without waiting for the response:
  - timeouts_and_errors#ask-vs-tell-send-with-or-without-waiting-for-a-reply
producer is faster than consumer:
  - timeouts_and_errors#limit-the-mailbox-size-backpressure
  - threads_and_pools#backpressure
  - semantics#backpressure
two services wait on each other and hang:
  - timeouts_and_errors#avoid-deadlocks
  - semantics#deadlock-detection
reject invalid input without killing the service:
  - timeouts_and_errors#return-an-error-without-crashing-the-actor
remember a value after a reboot:
  - write_an_actor#persist-state-with-ctxstore
  - write_an_actor#keep-its-state
do something every ten seconds:
  - write_an_actor#timers-and-periodic-work
notify all listeners of a topic:
  - write_an_actor#publishsubscribe-with-groups
finish in-flight requests before Kubernetes terminates the pod:
  - run_a_service#graceful-shutdown-on-sigterm
readiness probe endpoint:
  - run_a_service#health-and-readiness-checks
attach a correlation id to log lines:
  - run_a_service#logging-and-tracing-with-asynclocalstorage
dashboard of queue lengths in my app:
  - observe_a_system
  - observe_a_system#read-the-page
  - observe_a_system#enable-the-observer
reproduce a bug that only happens sometimes:
  - test_in_code
  - test_in_code#find-a-race-condition
  - simulation#test-many-seeds
fast-forward the clock in a test:
  - simulation#virtual-time-advance-the-clock
invoke a method on a different server:
  - several_machines#call-remote-actors-on-another-machine
can someone eavesdrop on the traffic:
  - networking#encryption-and-authentication
get back a document I overwrote by accident:
  - share_a_folder#restore-a-deleted-or-replaced-file
  - sync_rules#old-versions-of-files
two people changed the same document:
  - sync_rules#conflicts-and-local-edits
  - sync_rules#folders-with-several-owners
keep each user's shopping cart after a restart:
  - durable_keys#store-state
  - durable_keys
  - README#run-an-actor-for-each-key
store session data in postgres:
  - replicas
  - replicas#start-several-instances
send a reminder in 24 hours even if the server restarts:
  - durable_keys#schedule-or-cancel-an-alarm
cancel a scheduled job:
  - jobs#cancel-or-abort-a-job
  - durable_keys#schedule-or-cancel-an-alarm
back up the database while the app is running:
  - durable_keys#back-up-and-restore
  - replicas#back-up-restore-and-fail-over
restore from a backup:
  - durable_keys#back-up-and-restore
  - replicas#back-up-restore-and-fail-over
run multiple instances behind a load balancer:
  - replicas#start-several-instances
  - replicas
what happens to requests when a pod dies:
  - replicas#guarantees-when-a-replica-crashes
add a field to data that is already saved:
  - durable_keys#change-the-shape-of-stored-state
delete all data of one user:
  - durable_keys#store-state
alarm not firing:
  - troubleshooting#why-is-my-alarm-not-firing-or-firing-repeatedly
share a big object between workers:
  - troubleshooting#can-workers-share-memory-or-a-large-object
can I deploy on Heroku or Lambda:
  - replicas#choose-a-hosting-platform
push updates over a websocket:
  - durable_keys#broadcast-live-updates-to-websocket-clients
transactional outbox:
  - own_tables
enqueue in the same transaction with prisma:
  - own_tables#orms-and-query-builders
  - own_tables
customer was charged twice after a retry:
  - durable_keys#retry-a-request-without-charging-twice
different upload speeds:
  - scenarios#physical-lines
which peer finished first:
  - reports#results-by-peer
crash an actor from code:
  - faults#crash-or-pause-an-actor-from-code
