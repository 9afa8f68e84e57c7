// The exceptions from the checks of exit codes. Each is a pattern for `SITUATION: COMMAND [DETAIL]`, with its reason.
const EXCEPTIONS: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/: (completion|discover)$/, "They ask no mesh"],
  [
    /^(?!no login).*: (contexts|logout|mcp)$/,
    "They edit a file whatever the mesh answers, or pass each error on to the agent",
  ],
  [/^(no login|real node|good answers): (login|recover|restore|setup)$/, "They come before a login"],
  [/^no login: version$/, "It shows that pictl is installed"],
  [
    /^real node: (machines find|k3s-releases download|updates (check|enable|plan|start)|nodes (de)?provision|oidc-providers trust|apps setup)$/,
    "They could make the node contact other machines, so only the stub answers them",
  ],
  [/^good answers: (pigpiod|lock|shell|apps shell)$/, "They run until a program ends"],
  [
    /^(PERMISSION_DENIED|NOT_FOUND|no right): version$/,
    "The node's version is optional, if the node answers",
  ],
  [/^(UNAVAILABLE|DEADLINE_EXCEEDED): lock$/, "It exits with 3, to differ from its command's own 1"],
  [
    /^(UNAVAILABLE|DEADLINE_EXCEEDED|CANCELLED): (\w+ watch|pins changes|events list --watch)$/,
    "A stream that cannot start exits with 3",
  ],
  [
    /^bad answer: (alerts \w+-channel|apps stop|backups create-target \.target|certificates renew|clusters update|deployments find-backups|devices (rename|report|update)|jobs (pause|resume|trigger)|locks reset-voters|nodes set-read-only|pending-nodes|replacements plan|updates enable)\b/,
    "The answer shows an earlier problem, and a failure of the command itself is an error",
  ],
  [
    /^bad answer: (apps \w+ \.(nodes|instances)|(run|jobs submit) \.latestRuns|mesh-address set \.nodes)\./,
    "Another field sums these up",
  ],
  [
    /^bad answer: (debian-updates check .*unfinished|(logins|users) \S+ \.remaining)$/,
    "It lists what the command was not asked to change",
  ],
  [
    /^bad answer: pins \S+ \.(unsaved|unprotected)$/,
    "The stop is in force on every output that can be stopped",
  ],
  [/^bad answer: operations get /, "Scripts poll it, and read the state from its output"],
  [/^bad answer: rules \w+ \.status=failing$/, "The rule runs, and may only be waiting for a sensor"],
  [
    /^bad answer: (operations cancel|deployments delete) /,
    "Success looks different, so they have tests of their own",
  ],
  [
    /^no object: (lock|locks acquire|(flags|node-templates|pin-quotas|roles|views) set|\S+ upload\S*|apps (plan|up))$/,
    "They create the object",
  ],
  [
    /^no object: (apps (adopt|restore)|backups restore-part)$/,
    "The node first checks that it allows apps, or the kit's key",
  ],
  [
    /^no object: (locks (release|renew)|job-files outputs)$/,
    "A node cannot tell an unknown lease or run from one that has ended",
  ],
  [/^no object: pins scan-i2c$/, "The bus exists"],
  [
    /^node off: ((devices|nodes|pins|rules) get|events list|flags values|nodes (metrics|update)|pins header|power (protection|unprotect)|topology links)$/,
    "They use what every node knows",
  ],
  [
    /^node off: (backups (delete|keep)-target|nodes keep-machine|pins (i2c|spi)|rules update)$/,
    "Their examples name something else that is missing",
  ],
  [/^no right: (status|top|whoami|client-certificates revoke)$/, "They find only what the user may see"],
  [
    /^node off: (nodes (delete|revoke)|pins changes|flags watch|journal follow)$/,
    "They remove the node, or wait for its return",
  ],
];

export function isException(situation: string, command: string): boolean {
  return EXCEPTIONS.some(([pattern]) => pattern.test(`${situation}: ${command}`));
}
