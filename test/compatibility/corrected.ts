const BACKUP_PARTS =
  "settings time-zone location log-forwarding power jobs deployments devices history alerts rules mqtt flags nodes users".split(
    " ",
  );

/** Intentional differences from the released version, each with what was wrong or why nobody notices. */
const corrected: readonly { readonly at: RegExp; readonly why: string }[] = [
  {
    at: /^GET \/api\/v1\/oidc\/callback: 204 /,
    why: "Only a request with the page's key gets this answer, and no released program sends one.",
  },
  {
    at: /^POST \/api\/v1\/backup-kit: Idempotency-Key: is not taken/,
    why: "The kit's key stayed in memory for a retry. The header is now ignored, and a retry gets a new kit, which takes effect.",
  },
  {
    at: /(GET|POST) \S+\/certificates\S*: body\.items\[2\]\./,
    why: "A node lost its certificate of the mesh when it was renamed, and browsers warned of it. It keeps it.",
  },
  {
    at: /\/certificates\S*: body\.items\[1\]\.names: was \["pi-a","pi-a\.local",("localhost".*\]), is \["pi-a","pi-a\.local","pi-controller\.local",\1/,
    why: "Certificates have one more name: that at which any node answers.",
  },
  {
    at: /^Certificates: \S+ \S+: body\.items\[1\]\.names(\[0\]: was "pi-a", is "pi-a\.local"|\[1\]: was "pi-a\.local", is "pi-controller\.local")$/,
    why:
      "A root could imitate any website. That of a new mesh is limited to local domains, and no such limit can allow bare host " +
      "names. A mesh of an earlier release certifies them until its root is replaced.",
  },
  {
    at: /^Two nodes, asked with a JWT: (DELETE \S+gpio-stops|PUT \S+gpio-(policy|quotas)\S*):/,
    why:
      "Anyone who stole a node could end emergency stops and lift limits on all others. So these are signed by their user, which " +
      "a JWT cannot do; the refusal says what can.",
  },
  {
    at: /body\.labels\[\]: enum:/,
    why: "In the document alone: a value may be empty, or any text of up to 64 characters, which is more than before.",
  },
  {
    at: /(rules|scope)\[\]\.resources\[\]: enum:/,
    why: "In the document alone: rules about later resources are told apart, in `laterRules` and `laterScope`.",
  },
  {
    at: /\.extraRules\[0\]\.resources: was (\[.*"device-controls"),(?:"device-readings",)?(.*)\], is \1,"device-readings","device-trips",\2,"node-templates","views"\]$/,
    why: "Operators may report a sensor's values, reset trips, and edit views and node templates. The released API says that this list gains names, and it has lost none.",
  },
  {
    at: /\.extraRules\[\d\]\.resources: was \["alerts",(?:"apps",)?(.*),"topology",("workloads","quotas")(?:,"service-offers")?\], is \["alerts","apps",\1,(?:"node-templates",)?"topology",(?:"views",)?"tablets",\2,"service-offers"\]$/,
    why: "Every built-in role may see Compose apps, Service offers, views, tablets and node templates. The released API says that this list gains names, and it has lost none.",
  },
  {
    at: /\.extraRules\[\d\]\.resources: was (\[.*"sensors"),(.*\]), is \1,"node-templates",\2$/,
    why: "Since 0.3.0, these lists have gained only node templates.",
  },
  {
    at: /^POST \/api\/v1\/clusters: body\.network\.(pod|service)Cidr: default:/,
    why: "The defaults are the same, unless a node already uses that range. Such a cluster had a broken network.",
  },
  {
    at: /^POST \/api\/v1\/jobs(\/plan)?: body\.schedule\.timeZone: default:/,
    why: "The default is still UTC in a mesh without a time zone, as those of earlier releases are.",
  },
  {
    at: /^(POST|PUT) \/api\/v1\/(rules|rules\/\{name\}|rule-previews): body\.onStale: default:/,
    why: "The old default switched off outputs that the rule had not switched on, such as a paused router. Cut-offs still apply.",
  },
  {
    at: /^GET \/api\/v1\/backups: body\.items: was \[\]/,
    why: "A restored mesh lists the backup that it came from. Without it, rules, jobs and other signed parts could not be restored.",
  },
  {
    at: /^GET \/api\/v1\/(backups: body\.lostNodes: was \[\{"id":"[^"]+","name":"printer"[^}]*\}\], is \[\]|nodes\?sort=name: body\.total: was 1, is 2)$/,
    why: "A restore listed a printer as a lost node, which waited for a Pi to replace it. It is back among the nodes.",
  },
  {
    at: new RegExp(`^GET /api/v1/backups: body\\.parts: was .*, is .*"${BACKUP_PARTS.join('".*"')}"`),
    why: "Backups have two more parts, the mesh's time zone and location. All released parts are still listed, in the same order.",
  },
  {
    at: /POST \S+\/transfer: body\.token: was "1\.5", is "\d+\.\d+"$/,
    why: "Tokens repeated after an old copy of a card, so they now begin with a time. Their format and order are the same.",
  },
  {
    at: /^A second node: (POST|PUT) \/api\/v1\/gpio\S*: body\.token: was "\d+\.1", is "\d+\.1"$/,
    why: "The first token of every node was 1.1, so the recording has one name for both. Tokens now begin with a time.",
  },
];

/** The differences found, without the intentional ones. */
export function uncorrected(found: readonly string[]): readonly string[] {
  return found.filter((line) => !corrected.some(({ at }) => at.test(line)));
}

/** A restore signs the rules and jobs that it brings back with a token of its own, which is listed only from then on. */
export function withoutAddedItem(ask: string, body: unknown): unknown {
  const { items } = (body ?? {}) as { readonly items?: readonly { readonly name: string }[] };
  if (ask !== "GET /api/v2/api-tokens" || items === undefined) return body;
  return { ...(body as object), items: items.filter(({ name }) => name !== "Restore from a backup") };
}
