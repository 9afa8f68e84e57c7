// The page of numeric limits. Each value is imported from the code that enforces it.

import * as homeCommands from "../../packages/cli/src/built-in/home.ts";
import * as knownNodes from "../../packages/cli/src/connection/known-nodes.ts";
import * as pigpioI2c from "../../packages/cli/src/pigpiod/commands/i2c.ts";
import * as auditLog from "../../packages/core/access/src/audit/audit-log.ts";
import * as gateway from "../../packages/core/access/src/gateway/gateway.ts";
import * as apiTokens from "../../packages/core/access/src/tokens/api-tokens.ts";
import * as terminalLogins from "../../packages/core/access/src/tokens/terminal-logins.ts";
import * as roles from "../../packages/core/access/src/users/roles.ts";
import * as users from "../../packages/core/access/src/users/users.ts";
import * as documents from "../../packages/core/document/src/content/limits.ts";
import * as idempotency from "../../packages/core/procedures/src/idempotency.ts";
import * as procedure from "../../packages/core/procedures/src/procedure.ts";
import * as relay from "../../packages/core/procedures/src/relay.ts";
import * as limitedRead from "../../packages/core/runtime/src/limited-read.ts";
import * as nodeName from "../../packages/core/schema/src/node-name.ts";
import * as payload from "../../packages/core/schema/src/payload.ts";
import * as primitives from "../../packages/core/schema/src/primitives.ts";
import * as statements from "../../packages/core/trust/src/statements/statements.ts";
import * as httpOptions from "../../packages/edges/http/src/options.ts";
import * as mcpAnswer from "../../packages/edges/mcp/src/answer.ts";
import * as podSocket from "../../packages/edges/pod-socket/src/device-socket.ts";
import * as alert from "../../packages/features/alerts/src/contract/alert.ts";
import * as alertChannel from "../../packages/features/alerts/src/contract/channel.ts";
import * as alertQueue from "../../packages/features/alerts/src/queue/journal.ts";
import * as composeApps from "../../packages/features/apps/src/contract/settings.ts";
import * as clusterBackup from "../../packages/features/backups/src/contract/cluster-backup.ts";
import * as backupFile from "../../packages/features/backups/src/format/backup-file.ts";
import * as k3s from "../../packages/features/clusters/src/contract/k3s-release.ts";
import * as manifests from "../../packages/features/clusters/src/contract/k3s-schemas.ts";
import * as templates from "../../packages/features/clusters/src/contract/template.ts";
import * as releases from "../../packages/features/clusters/src/releases/release-catalogue.ts";
import * as packages from "../../packages/features/deployments/src/contract/packages.ts";
import * as capacity from "../../packages/features/deployments/src/planning/capacity.ts";
import * as appFile from "../../packages/features/deployments/src/registry/format/file.ts";
import * as revisions from "../../packages/features/deployments/src/registry/history.ts";
import * as appNames from "../../packages/features/deployments/src/registry/names.ts";
import * as quota from "../../packages/features/deployments/src/registry/quota.ts";
import * as runtime from "../../packages/features/deployments/src/runtime/spec.ts";
import * as objects from "../../packages/features/deployments/src/store/object-store.ts";
import * as devices from "../../packages/features/devices/src/contract/settings.ts";
import * as flags from "../../packages/features/flags/src/contract/schemas.ts";
import * as historySeries from "../../packages/features/history/src/contract/series.ts";
import * as historyPeriod from "../../packages/features/history/src/period.ts";
import * as historyLayout from "../../packages/features/history/src/store/layout.ts";
import * as images from "../../packages/features/images/src/contract/index.ts";
import * as submissions from "../../packages/features/jobs/src/api/submissions.ts";
import * as clusterJobs from "../../packages/features/jobs/src/cluster/job-store.ts";
import * as cronJobs from "../../packages/features/jobs/src/cluster/unsupported.ts";
import * as attachments from "../../packages/features/jobs/src/contract/attachments.ts";
import * as jobFiles from "../../packages/features/jobs/src/contract/file-limits.ts";
import * as jobs from "../../packages/features/jobs/src/contract/jobs.ts";
import * as jobSpec from "../../packages/features/jobs/src/contract/spec.ts";
import * as jobPlacement from "../../packages/features/jobs/src/model/placement.ts";
import * as runs from "../../packages/features/jobs/src/model/runs.ts";
import * as runner from "../../packages/features/jobs/src/runner/runner.ts";
import * as deposits from "../../packages/features/jobs/src/secrets/job-secrets.ts";
import * as shell from "../../packages/features/jobs/src/terminal/shell-session.ts";
import * as terminals from "../../packages/features/jobs/src/terminal/terminals.ts";
import * as claims from "../../packages/features/kubernetes/src/driver/devices.ts";
import * as locks from "../../packages/features/locks/src/limits.ts";
import * as voters from "../../packages/features/locks/src/protocol/voter-set.ts";
import * as mqttHeartbeat from "../../packages/features/mqtt/src/broker/heartbeat.ts";
import * as mqtt from "../../packages/features/mqtt/src/commands.ts";
import * as pinChannel from "../../packages/features/pins/src/contract/schemas/channel.ts";
import * as ledger from "../../packages/features/pins/src/ledger/decide.ts";
import * as rules from "../../packages/features/rules/src/contract/index.ts";
import * as ruleRoom from "../../packages/features/rules/src/room.ts";
import * as upgrades from "../../packages/features/upgrades/src/contract/index.ts";
import * as debianPlan from "../../packages/features/upgrades/src/debian/plan-updates.ts";
import * as upgradePlan from "../../packages/features/upgrades/src/plan-upgrade.ts";
import * as release from "../../packages/features/upgrades/src/updates/release-description.ts";
import * as views from "../../packages/features/views/src/contract/index.ts";
import * as podLogs from "../../packages/features/workloads/src/contract/logs.ts";
import * as workloads from "../../packages/features/workloads/src/kube-objects.ts";
import { page, section, table } from "./markdown.ts";
import { bytes, characters, count, duration, rate } from "./quantities.ts";

const INTRODUCTION = `The sizes, counts, durations and rates that you can run into. Each is a maximum, unless the table says otherwise. They are fixed, except for the
[rate limits that you can set](settings.md#rate-limits). The ranges of single fields are in [File formats](file-formats.md).`;

const http = httpOptions.defaultLimits;

export const LIMITS: Readonly<Record<string, readonly (readonly [limit: string, value: string])[]>> = {
  "Mesh and users": [
    ["A node's name", characters(nodeName.MAX_NAME_LENGTH)],
    ["Labels of a node", count(primitives.MAX_LABELS)],
    [
      "The mesh's shared document, which holds nodes, jobs, deployments and flags",
      bytes(documents.MAX_DOCUMENT_BYTES),
    ],
    ["Users", count(users.MAX_USERS)],
    ["Custom roles", count(roles.MAX_ROLES)],
    ["API tokens of a user", count(apiTokens.DEFAULT_MAX_PER_USER)],
    ["Time to approve `pictl login --browser`", duration(terminalLogins.LIFETIME_MS)],
    ["Keys of an OpenID provider that the mesh remembers", count(statements.MAX_PROVIDER_KEYS)],
    ["A node's audit log", bytes(auditLog.MAX_BYTES)],
    ["Nodes that `pictl` remembers for a login", count(knownNodes.MAX_URLS)],
    ["A home file", bytes(homeCommands.MAX_HOME_FILE_BYTES)],
    ["A job file or configuration file", bytes(limitedRead.MAX_TYPED_FILE_BYTES)],
  ],
  "API, for each node": [
    [
      "A request's body, except for the following, uploads, restores, cluster templates and calls to apps",
      bytes(http.maxBodyBytes),
    ],
    [
      "A request's body with a job, a rule, an app or a command for an app",
      bytes(procedure.LARGE_BODY_BYTES),
    ],
    ["A request's headers", bytes(http.maxHeaderBytes)],
    ["Time for a request to arrive, except for uploads", duration(http.requestTimeoutMs)],
    ["Requests from one address", rate(http.requestsPerSecond, http.requestBurst)],
    [
      "Requests of one user",
      rate(gateway.DEFAULT_LIMITS.requestsPerSecondOfUser, gateway.DEFAULT_LIMITS.requestBurstOfUser),
    ],
    ["Files of the web UI and the manual, to one address", rate(http.filesPerSecond, http.fileBurst)],
    ["Requests in progress", count(http.maxRequestsInFlight)],
    ["New connections from one address", rate(http.connectionsPerSecond, http.connectionBurst)],
    ["Connections", count(http.maxConnections)],
    ["Connections from one address", count(http.maxConnectionsPerAddress)],
    ["Spare connections beyond these limits, for one request each", count(http.maxSpareConnections)],
    ["Open HTTP/2 requests", count(http.maxConnections)],
    ["Open HTTP/2 requests from one address", count(http.maxConnectionsPerAddress)],
    ["Time that an idle connection stays open", duration(http.keepAliveTimeoutMs)],
    ["Streams and other WebSockets", count(http.maxStreams)],
    ["Streams and other WebSockets from one address", count(http.maxStreamsPerAddress)],
    [
      "Time for which an `Idempotency-Key` is remembered, if it is among the last 10,000",
      duration(idempotency.KEY_LIFETIME_MS),
    ],
    ["An answer of an MCP tool, besides the script or file that it plans", bytes(mcpAnswer.MAX_ANSWER_BYTES)],
  ],
  Pins: [
    [
      "Reservations on a node, granted or waiting; a namespace gets half of the places that others leave",
      count(ledger.MOST_RESERVATIONS),
    ],
    ["Reservations waiting for one pin, shared likewise", count(ledger.MOST_WAITING_FOR_ONE)],
    ["Pins in one read or write of a pin channel", count(pinChannel.MAX_PINS)],
    ["An I2C transfer through `pictl pins pigpiod`", bytes(pigpioI2c.MAX_TRANSFER_BYTES)],
  ],
  "Devices and rules": [
    ["Devices on a node", count(devices.MAX_DEVICES_PER_NODE)],
    ["Channels of a sensor", count(devices.MAX_CHANNELS)],
    ["A sensor's report", bytes(payload.MAX_PAYLOAD_BYTES)],
    ["A timed command, or an output's time limit", duration(devices.MAX_DURATION_SECONDS * 1_000)],
    ["Lifting a block", duration(devices.MAX_LIFT_SECONDS * 1_000)],
    ["MQTT commands for one device", rate(mqtt.COMMAND_RATE.perSecond, mqtt.COMMAND_RATE.burst)],
    ["Age of an MQTT command", duration(mqttHeartbeat.MAX_COMMAND_AGE_MS)],
    ["Views", count(views.MAX_VIEWS)],
    ["Rules on a node", count(rules.MAX_RULES_PER_NODE)],
    ["All rules on a node together, as JSON", bytes(ruleRoom.MAX_RULES_BYTES)],
    ["All rules of a mesh, with signatures", bytes(ruleRoom.MAX_MESH_RULES_BYTES)],
    ["One rule, as JSON", characters(ruleRoom.MAX_RULE_LENGTH)],
    ["Actions of a rule", count(rules.MAX_ACTIONS)],
    ["Parts of a rule's condition, counting each all, any and not", count(rules.MAX_CONDITION_PARTS)],
    ["Outcomes that a rule keeps", count(rules.MAX_OUTCOMES)],
    ["A duration in a rule", duration(rules.WEEK_SECONDS * 1_000)],
  ],
  History: [
    ["Channels that a node records", count(historyLayout.MAX_GROUPS * historyLayout.SLOTS)],
    ["Age of the oldest values", `${count(historyPeriod.DAYS_KEPT)} days`],
    ["Points in the answer to a query; exports have no limit", count(historySeries.MAX_POINTS)],
  ],
  Alerts: [
    ["Channels", count(alertChannel.MAX_CHANNELS)],
    ["Alerts waiting for one channel", count(alertQueue.MAX_WAITING)],
    ["An alert's title", characters(alert.MAX_TITLE_CHARACTERS)],
    ["An alert's text", characters(alert.MAX_TEXT_CHARACTERS)],
  ],
  Jobs: [
    ["Schedules and services", count(jobs.MAX_STANDING_JOBS)],
    ["Unfinished one-off jobs that one node looks after", count(submissions.MAX_OPEN_JOBS)],
    ["A job's definition, with its script and variables", bytes(jobSpec.MAX_SPEC_BYTES)],
    [
      "Runs at once on a node, for each core, not counting devices' scripts",
      count(jobPlacement.RUNS_PER_CORE),
    ],
    ["Output that is kept of a run", bytes(runner.MAX_OUTPUT_BYTES)],
    ["The wait before a retry, as it doubles", duration(runs.MAX_RETRY_DELAY_MS)],
    ["Input files of a job, and separately its output files", count(jobFiles.MAX_JOB_FILES)],
    ["An input or output file", bytes(jobFiles.MAX_JOB_FILE_BYTES)],
    ["All input files in a backup", bytes(jobFiles.MAX_SAVED_INPUT_BYTES)],
    ["A job's directory in a backup, compressed", bytes(jobFiles.MAX_SAVED_DIRECTORY_BYTES)],
    ["All jobs' directories in a backup, compressed", bytes(jobFiles.MAX_SAVED_DIRECTORIES_BYTES)],
    [
      "A job's script; [fewer](jobs.md#limits) if it is full of quotes or of characters outside ASCII",
      characters(jobSpec.MAX_SCRIPT_LENGTH),
    ],
    ["Secrets of a job", count(attachments.MAX_SECRETS)],
    ["All secrets of a job together, with their names, as JSON", bytes(attachments.MAX_SECRETS_BYTES)],
    ["Jobs whose secrets a node keeps", count(deposits.MAX_DEPOSITS)],
    ["All secrets of jobs on a node together", bytes(deposits.MAX_DEPOSITED_BYTES)],
    ["Schedules in a cluster", count(jobs.MAX_CLUSTER_SCHEDULES)],
    ["Unfinished jobs in a cluster", count(clusterJobs.MAX_ACTIVE_JOBS)],
    ["Finished jobs that a cluster keeps", count(clusterJobs.MAX_ENDED_JOBS)],
    ["The name of a schedule in a cluster", characters(cronJobs.MAX_CRON_JOB_NAME_LENGTH)],
  ],
  "Terminals and logs": [
    ["Open terminals on a node", count(terminals.MAX_TERMINALS)],
    ["A terminal session", duration(shell.TIME_LIMIT_MS)],
    ["Time that a terminal stays open without its client", duration(shell.DISCONNECT_LIMIT_MS)],
    ["Lines of a pod's log in one request", count(podLogs.MAX_POD_LOG_LINES)],
  ],
  Locks: [
    ["Locks held at once", count(locks.MAX_LOCKS)],
    ["A lease", `${duration(locks.MIN_TTL_MS)} to ${duration(locks.MAX_TTL_MS)}`],
    ["The wait of one request for a lock", duration(locks.MAX_WAIT_MS)],
    ["Voters", count(voters.MAX_VOTERS)],
  ],
  "Feature flags": [
    ["Flags", count(flags.MAX_FLAGS)],
    ["Overrides of a flag", count(flags.MAX_OVERRIDES)],
    ["A flag with its description and overrides, as JSON", bytes(flags.MAX_FLAG_BYTES)],
  ],
  "Backups and upgrades": [
    ["A backup of the mesh", bytes(backupFile.MAX_BACKUP_CHARACTERS)],
    ["A cluster's data in a backup", bytes(clusterBackup.MAX_CLUSTER_BYTES)],
    ["An uploaded package of Pi-Controller", bytes(upgrades.MAX_PACKAGE_BYTES)],
    ["The signed description of a release", bytes(release.MAX_DESCRIPTION_BYTES)],
    ["Nodes or batches that one upgrade changes", count(upgradePlan.MAX_TURNS)],
    ["Nodes or batches that install Debian's updates in one operation", count(debianPlan.MAX_UPDATE_TURNS)],
  ],
  "Clusters and images": [
    ["Cluster templates", count(templates.MAX_TEMPLATES)],
    ["Manifests of a cluster template", count(manifests.MAX_MANIFESTS)],
    ["All manifests of a cluster template together", bytes(templates.MAX_TEMPLATE_BYTES)],
    ["An uploaded K3s file", bytes(k3s.MAX_RELEASE_FILE_BYTES)],
    ["K3s files that are kept; the oldest go first", bytes(releases.KEPT_BYTES)],
    ["Workloads that a list reads from a cluster, and as many pods", count(workloads.MAX_OBJECTS)],
    ["Claims that share one I2C bus", count(claims.MAX_SHARES)],
    [
      "A pod's requests to one claimed device",
      rate(podSocket.deviceLimits.requestsPerSecond, podSocket.deviceLimits.requestBurst),
    ],
    ["An uploaded container image", bytes(images.MAX_IMAGE_BYTES)],
    ["All container images in a backup", bytes(images.MAX_SAVED_IMAGE_BYTES)],
    ["Uploaded images, counting each upload of a tag", count(images.MAX_IMAGES)],
  ],
  Apps: [
    ["Files of a Compose app", count(composeApps.MAX_APP_FILES)],
    ["One file of a Compose app", bytes(composeApps.MAX_APP_FILE_BYTES)],
    ["All files of a Compose app together", bytes(composeApps.MAX_APP_BYTES)],
    ["An app file", characters(packages.MAX_SOURCE_LENGTH)],
    ["Deployments in one file", count(appFile.MAX_DEPLOYMENTS)],
    ["All stored packages and deployments together", bytes(quota.MAX_TOTAL_LENGTH)],
    ["A deployment's name; longer ones are shortened", characters(appNames.MAX_NAME_LENGTH)],
    ["Functions of a package", count(runtime.MAX_FUNCTIONS)],
    ["Replicas of a function", count(runtime.MAX_REPLICAS)],
    ["Pods that a plan puts on one node", count(capacity.PODS_PER_NODE)],
    ["Revisions that are kept of a deployment", count(revisions.MAX_REVISIONS)],
    ["The body of a call or of its answer", bytes(relay.MAX_RELAYED_BYTES)],
    ["Calls from one address, at each node", rate(http.relaysPerSecond)],
    [
      "Calls in progress at a node; [fewer](calls.md#limits) through a small node or to another one",
      count(http.maxRelaysInFlight),
    ],
    ["An object", bytes(objects.MAX_OBJECT_BYTES)],
    ["Entries of an object", count(objects.MAX_ENTRIES)],
    ["Object ids in one page of a list", count(objects.MAX_PAGE_SIZE)],
  ],
};

export function limitsPage(): string {
  const sections = Object.entries(LIMITS).map(([title, rows]) =>
    section(title, table(["limit", "value"], rows)),
  );
  return page("Numeric limits", INTRODUCTION, ...sections);
}
