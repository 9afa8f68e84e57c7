// The timers that an idle peer may have. Anything else waits for an event.

/** A rate of 0 stands for an interval of several minutes or more. */
type Allowance = readonly [perMinute: number, reason: string];

/** By the file that sets them on the peer's clock. */
export const clockTimers: Readonly<Record<string, Allowance>> = {
  "packages/core/mesh/src/membership/membership.ts": [122, "Only a probe shows that a peer hangs"],
  "packages/core/hardware/src/hardware-monitor.ts": [30, "Samples metrics for the history and for alarms"],
  "packages/core/mesh/src/libp2p/libp2p-network.ts": [
    12,
    "A dead connection and a new address cause no event",
  ],
  "peer/src/member/trust-upkeep.ts": [12, "Node has no event for a clock that is set"],
  "packages/core/document/src/sync/scheduler.ts": [6, "Repairs updates that gossip has lost"],
  "packages/core/hardware/src/names/machine-names-watch.ts": [
    6,
    "Node has no event for a new host name or address",
  ],
  "packages/core/mesh/src/connector/join.ts": [2, "Retries targets at which no other node has answered"],
  "packages/core/trust/src/certificates/node-certificates.ts": [
    1,
    "Certificates expire by a clock that may jump",
  ],
  "packages/features/backups/src/clusters/create-cluster-backups.ts": [
    1,
    "Backups are due by a clock that may jump",
  ],
  "packages/features/backups/src/maintenance.ts": [1, "Backups are due by a clock that may jump"],
  "packages/features/clusters/src/upkeep/index.ts": [1, "Checks the machine's health"],
  "packages/features/history/src/local-history.ts": [1, "Closes each minute of the history"],
  "packages/core/access/src/audit/audit-log.ts": [0, "Deletes old records"],
  "packages/core/hardware/src/disk-wear.ts": [0, "Reads the card's write counters"],
  "packages/core/operations/src/coordinator/coordinators.ts": [0, "Deletes old operations"],
  "packages/core/telemetry/src/catch-up/event-catch-up.ts": [0, "Finds events that gossip has lost"],
  "packages/core/telemetry/src/event-log.ts": [0, "Deletes old events"],
  "packages/core/trust/src/certificates/certificate-needs.ts": [
    0,
    "Warns of certificates that cannot be renewed",
  ],
  "packages/core/trust/src/enrolment/inquiry/revocation-inquiry.ts": [
    0,
    "A removed node may not have been told",
  ],
  "packages/core/trust/src/statements/trust-replicator.ts": [0, "Repairs statements that gossip has lost"],
  "packages/features/clusters/src/releases/feature.ts": [0, "Deletes unused releases"],
  "packages/features/pins/src/settings/stop-retirement.ts": [0, "Deletes cleared emergency stops"],
  "peer/src/member/signature-watch.ts": [0, "Signatures lapse with time"],
};

/** The reasons for timers that bypass the clock, by library or file. */
export const nativeTimers: Readonly<Record<string, string>> = {
  "@libp2p/gossipsub": "Its heartbeat, every 0.7 s, maintains the overlay and expires messages",
};
