// The exceptions from the checks of exit codes. Each is a pattern for `SITUATION: COMMAND [DETAIL]`, with its reason.
const EXCEPTIONS: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/: (completion|nodes discover)$/, "They ask no mesh"],
  [
    /^(?!no login).*: (contexts|logout|mcp)$/,
    "They edit a file whatever the mesh answers, or pass each error on to the agent",
  ],
  [
    /^(no login|real node|good answers): (login|account recover|backups restore|setup)$/,
    "They come before a login",
  ],
  [/^no login: version$/, "It shows that pictl is installed"],
  [
    /^real node: (nodes find-machines|updates k3s download|updates pi-controller (check|enable|plan|install)|nodes (de)?provision|users oidc-providers trust|apps setup)$/,
    "They could make the node contact other machines, so only the stub answers them",
  ],
  [/^good answers: (pins pigpiod|mesh locks run|shell|apps shell)$/, "They run until a program ends"],
  [/^(PERMISSION_DENIED|no right): version$/, "The node's version is optional, if the node answers"],
  [
    /^(UNAVAILABLE|DEADLINE_EXCEEDED): mesh locks run$/,
    "It exits with 3, to differ from its command's own 1",
  ],
  [
    /^(UNAVAILABLE|DEADLINE_EXCEEDED|CANCELLED): ((mesh )?\w+ watch|pins changes|events list --watch)$/,
    "A stream that cannot start exits with 3",
  ],
  [
    /^bad answer: (alerts channels (create|delete|get|update)|apps stop|backups create-target \.target|security certificates renew|clusters update|apps find-backups|devices (rename|report|update)|jobs (pause|resume|trigger)|mesh locks reset-voters|nodes set-read-only|nodes pending|nodes replacements plan|updates pi-controller enable)\b/,
    "The answer shows an earlier problem, and a failure of the command itself is an error",
  ],
  [
    /^bad answer: (apps (?!apply|call|export|history)(\w+|update-images) \.(nodes|instances)|(run|jobs submit) \.latestRuns|mesh address set \.nodes)\./,
    "Another field sums these up",
  ],
  [
    /^bad answer: (updates debian check .*unfinished|(account logins revoke-all|users \S+) \.remaining)$/,
    "It lists what the command was not asked to change",
  ],
  [
    /^bad answer: pins \S+ \.(unsaved|unprotected)$/,
    "The stop is in force on every output that can be stopped",
  ],
  [/^bad answer: security signatures plan-removal \.unlisted$/, "No node ever fills that list"],
  [/^bad answer: operations get /, "Scripts poll it, and read the state from its output"],
  [/^bad answer: rules \w+ \.status=failing$/, "The rule runs, and may only be waiting for a sensor"],
  [
    /^bad answer: (operations cancel|apps delete --kind cluster) /,
    "Success looks different, so they have tests of their own",
  ],
  [
    /^no object: (mesh locks (run|acquire)|(mesh flags|nodes templates|pins quotas|users roles) set|.+ upload\S*|apps (plan|up))$/,
    "They create the object",
  ],
  [
    /^no object: (apps (adopt|restore)|backups restore-part)$/,
    "The node first checks that it allows apps, or the kit's key",
  ],
  [
    /^no object: (mesh locks (release|renew)|jobs files list)$/,
    "A node cannot tell an unknown lease or run from one that has ended",
  ],
  [/^no object: pins scan-i2c$/, "The bus exists"],
  [
    /^node off: ((devices|nodes|pins|rules) get|events list|mesh flags values|nodes (metrics|update)|pins header|power (protection|unprotect)|mesh topology links)$/,
    "They use what every node knows",
  ],
  [
    /^node off: (backups (delete|keep)-target|nodes keep-machine|pins (i2c|spi)|rules update)$/,
    "Their examples name something else that is missing",
  ],
  [
    /^no right: (status|nodes top|account get|account client-certificates revoke)$/,
    "They find only what the user may see",
  ],
  [
    /^node off: (nodes (delete|revoke)|pins changes|mesh flags watch|journal follow)$/,
    "They remove the node, or wait for its return",
  ],
];

export function isException(situation: string, command: string): boolean {
  return EXCEPTIONS.some(([pattern]) => pattern.test(`${situation}: ${command}`));
}
