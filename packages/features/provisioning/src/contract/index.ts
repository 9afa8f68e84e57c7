import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { joinTokenRequestSchema, nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";

const oneLine = (what: string) =>
  z
    .string()
    .max(1_024, `must be ${what} of at most 1024 characters`)
    .regex(/^[^\r\n\0]*$/, `must be ${what} on one line`);

/** The SSH login for a machine. The first request sends only the port, and gets the host key in return. */
const sshFields = {
  port: z.int().min(1).max(65_535).default(22).describe("SSH port"),
  hostKey: z
    .string()
    .regex(
      /^SHA256:[A-Za-z0-9+/]{43}$/,
      "must be a fingerprint such as SHA256:…, as shown by `ssh-keygen -l`",
    )
    .optional()
    .describe("Fingerprint of the machine's host key; if omitted, the response reports it for you to verify"),
  userName: z
    .string()
    .regex(/^[^\s:\0]{1,64}$/, "must be a user of that machine, such as pi")
    .optional()
    .describe("SSH user: root, or a user who may use sudo"),
  sshPassword: oneLine("a password").optional().describe("Password of that user, for SSH and sudo"),
  privateKey: z
    .string()
    .max(32_768, "must be a private key of at most 32768 characters")
    .optional()
    .describe("SSH private key in OpenSSH, PEM, PKCS#8 or PuTTY format"),
  passphrase: oneLine("a passphrase").optional().describe("Passphrase of the private key"),
  sudoPassword: oneLine("a password").optional().describe("Password for sudo, if it differs"),
  password: passwordSchema.optional().describe("Your own password in this mesh"),
};

export const provisionInputSchema = z.strictObject({
  id: nodeIdSchema,
  cluster: z
    .string()
    .max(63)
    .optional()
    .describe("Add the node to this cluster, instead of installing the peer"),
  ...sshFields,
});
export type ProvisionInput = z.output<typeof provisionInputSchema>;

export const deprovisionInputSchema = z.strictObject({
  id: nodeIdSchema,
  remove: z
    .enum(["kubernetes", "peer"], "must be kubernetes or peer")
    .describe("What to remove; `peer` also revokes the node, and needs the same SSH login as `provision`"),
  ...sshFields,
});
export type DeprovisionInput = z.output<typeof deprovisionInputSchema>;

/** Exactly one of the two fields is set. */
export const provisioningSchema = z.object({
  /** The machine's host key, which the user verifies and sends back. */
  hostKey: z.string().nullable(),
  operation: operationViewSchema.nullable(),
});
export type Provisioning = z.infer<typeof provisioningSchema>;

/** The `kind` of the operation that runs the upgrade command on a node. */
export const SSH_UPGRADE_KIND = "nodes.upgrade";

export const provisionNode = procedure({
  name: "nodes.provision",
  summary: "Install the peer on a registered machine over SSH, or add a node to a cluster",
  description:
    "Without `hostKey`, only returns the machine's host key for you to verify. With it and a login, returns the operation that " +
    "installs the peer and joins it to the mesh, or upgrades a node whose version cannot talk to this one. " +
    "Passwords and keys stay in this node's memory until that ends.",
  input: provisionInputSchema,
  output: provisioningSchema,
  right: { verb: "update", resource: "nodes", name: "id" },
  changes: "configuration",
  changesWithPassword: "credentials",
  announcement: null,
  effect: "write",
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/nodes/{id}/provision" },
});

export const deprovisionNode = procedure({
  name: "nodes.deprovision",
  summary: "Remove Kubernetes or the peer from a node",
  description: "Removing the peer takes two requests, like `provision`.",
  input: deprovisionInputSchema,
  output: provisioningSchema,
  right: { verb: "update", resource: "nodes", name: "id" },
  changes: "configuration",
  changesWithPassword: "credentials",
  announcement: null,
  effect: "destructive",
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/nodes/{id}/deprovision" },
});

export const installationPageSchema = z.object({
  /** This node's URL with its IP address, since a new machine may be unable to resolve names. */
  url: z.string(),
  /** The SHA-256 of this node's TLS public key, in the format of curl's `--pinnedpubkey`: `sha256//…`. */
  publicKey: z.string(),
});
export type InstallationPage = z.infer<typeof installationPageSchema>;

export const getInstallation = procedure({
  name: "installation.get",
  summary: "Show where a new machine can fetch the install script with a join token",
  input: z.strictObject({}),
  output: installationPageSchema.extend({
    /** Takes the place of a join token in the command that upgrades a node of another protocol. It admits nobody. */
    upgradeToken: z.string(),
  }),
  right: { verb: "create", resource: "join-tokens" },
  changes: "state",
  http: { method: "GET", path: "/api/v2/installation", isInternal: true },
});

/** The name under which cloud-init reads the join file from the boot partition. */
export const JOIN_FILE_NAME = "vendor-data";

export const createJoinFile = procedure({
  name: "nodes.create-join-file",
  summary: "Create the file with which new Pis install Pi-Controller and join at their first boot",
  description:
    "Copy it to the boot partition of Raspberry Pi OS, under the name `vendor-data`. It contains a new join token, so keep it secret.",
  input: joinTokenRequestSchema,
  output: z.string(),
  returns: "The file: it is only shown once",
  right: { verb: "create", resource: "join-tokens" },
  changes: "credentials",
  announcement: "created a join token",
  effect: "write",
  isSecret: true,
  idempotency: "none",
  isUntimed: true,
  errors: ["UNAUTHENTICATED", "FAILED_PRECONDITION"],
  http: { method: "POST", path: "/api/v2/installation/join-file", mediaType: "text/plain; charset=utf-8" },
});

export const findMachinesInputSchema = z.strictObject({
  range: z
    .cidrv4("must be a range of addresses such as 192.168.1.0/24")
    .optional()
    .describe("Address range to scan: at most 256 addresses, in one of the node's private networks"),
  node: nodeIdSchema
    .optional()
    .describe("The node whose network is searched (default: the one that you call)"),
});

export const foundMachineSchema = z.object({
  address: z.string(),
  /**
   * The addresses of an adjacent MAC address: usually the same Pi on Ethernet and Wi-Fi, but possibly the next Pi
   * manufactured.
   */
  otherAddresses: z.array(z.string()).optional(),
  macAddress: z.string(),
  /** The host name in its DHCP lease; null if unknown. */
  name: z.string().nullable(),
  /**
   * `range`: it answered the scan. `leases`: it has a lease from a DHCP server on the node. `neighbours`: the node has talked to
   * it.
   */
  foundBy: z.array(z.enum(["range", "leases", "neighbours"])),
});
export type FoundMachine = z.infer<typeof foundMachineSchema>;

export const foundMachinesSchema = z.object({
  items: z.array(foundMachineSchema),
  /** The ranges that the node can scan. */
  ranges: z.array(z.string()),
  /** Lease files that the node cannot read. */
  problems: z.array(z.string()),
});
export type FoundMachines = z.infer<typeof foundMachinesSchema>;

export const findMachines = procedure({
  name: "machines.find",
  summary: "Find Raspberry Pis on the network that do not run Pi-Controller yet",
  description:
    "Without a range, sends nothing: it lists machines that have a lease from a DHCP server on the node (dnsmasq, ISC, Kea), or " +
    "that the node has talked to recently. Register one by its address, then install the peer on it.",
  input: findMachinesInputSchema,
  output: foundMachinesSchema,
  right: { verb: "create", resource: "nodes" },
  effect: "read",
  at: ({ node }) => node,
  http: { method: "POST", path: "/api/v2/machines/find" },
});

/** The command that installs the peer on a new machine, or upgrades it. It pins this node's key, and keeps the token out of the URL. */
export function installCommand({ url, publicKey }: InstallationPage, token: string): string {
  const check = `--insecure --pinnedpubkey '${publicKey}'`;
  const body = `--json '{"token":"${token}"}'`;
  return `curl -fsS ${check} ${body} ${url}/api/v2/installation/script | sudo sh`;
}
