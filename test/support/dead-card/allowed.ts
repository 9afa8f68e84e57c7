// What may differ after a recovery, and why. A new route or field is compared unless it is listed here.

/** By reason. They match a route of the inventory. */
const UNREAD: Readonly<Record<string, RegExp>> = {
  "It waits for a change": /^\/(flag-values|journal|pins|topology)\/changes$|^\/device-changes$|\/follow$/,
  "It is a log, which no backup holds":
    /^\/(audit|events|operations|alerts)\b|\/(journal|logs|runs|job-runs)\b|\/changes(\/csv)?$/,
  "It measures the machine or the network":
    /\/(metrics|time|wear|doctor)$|^\/(topology|ring)\b|^\/nodes\/.+\/history/,
  "A backup holds only daily history, which the test reads itself": /^\/devices\/.+\/history/,
  "It describes the release": /^\/(inventory|openapi\.json|protos|sensors\/chips)/,
  "It is a step of a login or an enrolment": /^\/(oidc|enrolment|terminal-logins)\//,
  "It is about the recovery itself": /^\/(restore|replacements|old-cards|keys\/replacement)\b|\/file$/,
};

/** By reason. They match a line of `differences`. */
const ALLOWED: Readonly<Record<string, RegExp>> = {
  "Time has passed": /(?<!expiresAt): "\d{4}-[\d-]+T[^"]+", now "\d{4}-/,
  "A node may forward its first log line at any time":
    /^\/log-forwarding\/status .*\.lastSentAt: null, now "/,
  "The recovery saves each object again": /\.(revision|revisionId|correlationId): /,
  "A backup holds no earlier revisions": /\/(history|revisions) \.items\[[1-9]\d*\]\..*, now missing$/,
  "A secret gets another digest each time it is saved":
    /\/history .*\.spec\.(secretDigest|secrets): "\w+", now "|^\/cluster-templates\/.*\.spec\.revisions: \["\w+"\], now \["/,
  "A value that was restored is not a command of its user":
    /^\/devices.*holiday.*\.state\.(changedBy|reason)\./,
  "The recovery acts with an API token of its own":
    /^\/((api-tokens|logins) \.items\[|api-tokens\/)Restore from a backup\b/,
  "An API token names the node that made it, which has a successor now": /^\/api-tokens\b.*\.node: /,
  "Sessions end with their node": /^\/sessions |^\/logins \.items\[node\]/,
  "A join token admits nodes to the old mesh, or through the old node": /^\/join-tokens /,
  "A recovered mesh makes new backups": /^\/backups \.(items|restoredFrom|targets.*\.(copiedAt|copies): )/,
  "The page offers the result of a restore": /^\/backups \.hasRestoreStatus: /,
  "A new node has its own keys":
    /^\/certificates .*\.fingerprint(ByName)?: |^\/session .*\.(fingerprint|issuerKey): /,
  "The new machine has another host name, address and serial number":
    /^\/certificates .*\.(names|subject): |\.(addresses|apiUrls|board\.hostname|board\.serial): /,
  "A renamed node requests a certificate, which the next login signs. Its present one has the old names":
    /^\/certificates \.waiting: /,
  "The new peer has another data directory": /^\/job-directories .*\.path: /,
  "Pins are reserved anew": /^\/pins\b.*\.(id|token): |\.header\[\d+\]\.reservation: /,
  "It is measured":
    /^\/nodes\b.*\.(metrics|membership)\.|^\/mesh \.(bootEpoch|document|localHealth|connections)|\.room\.\w+Bytes: |^\/log-forwarding\/status .*\.sent: /,
  "The house's broker never answers, so the connection keeps failing and starting again":
    /^\/mqtt \.nodes.*\.(state|problem): |^\/problems \.items\[mqtt\]/,
  "It is random for each request": /^\/upgrades\/systems\/plan \.id: /,
  "The recovery signs each record again, on its own node":
    /^\/signatures .*\.(id|signedOn): |\.dependentRecords: /,
  "A rule's nodes are named in the order of their ids": /^\/signatures \.items\[Rule all-off on /,
  "A change that all its nodes have applied needs no renewal": /^\/signatures \.items\[Rule dry-run\]/,
  "A successor gets its name through an edit, which is signed and adds a revision":
    /^\/signatures \.items\[Change of name of the node pi-\w\].*: missing, now |^\/nodes\/pi-\w\/revisions .*: missing, now /,
  "A successor had a name of its own": /^\/nodes\/pi-\w\/revisions \.initial\.name: /,
  "A replacement gives a rule or job its new node through an edit, so the one before it is second in its history":
    /^\/(rules|jobs)\/[\w-]+\/history \.items\[1\]\..*: missing, now /,
  "A backup holds no deletions, and a replacement deletes the old node's protection from restarts":
    /^\/deletions /,
  "A replacement keeps its own record": /^\/signatures \.items\[Saved settings of the revoked node /,
  "Nothing is left to delete": /^\/signatures \.items\[(Deletion|Revocation) of /,
  "The founding of a restored mesh sets these, and their own routes show them":
    /^\/signatures \.items\[(Time zone|Pin safety policy|Change of displayName of the node pi-a)|^\/(pin-policy\/history|file-items\/pin-policy|mesh\/time-zone\/history) /,
};

export function isRead(route: string): boolean {
  return !Object.values(UNREAD).some((pattern) => pattern.test(route));
}

export function isAllowed(difference: string): boolean {
  return Object.values(ALLOWED).some((pattern) => pattern.test(difference));
}
