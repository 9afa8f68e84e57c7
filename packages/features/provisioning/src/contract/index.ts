import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";

const oneLine = (what: string) =>
  z
    .string()
    .max(1_024, `must be ${what} of at most 1024 characters`)
    .regex(/^[^\r\n\0]*$/, `must be ${what} on one line`);

/** How to become root on another machine. The first request leaves all but the port out, and is told the host key. */
const sshFields = {
  port: z.int().min(1).max(65_535).default(22).describe("SSH port"),
  hostKey: z
    .string()
    .regex(
      /^SHA256:[A-Za-z0-9+/]{43}$/,
      "must be a fingerprint such as SHA256:…, as shown by `ssh-keygen -l`",
    )
    .optional()
    .describe("Fingerprint that somebody has compared; without it the answer has the one that was found"),
  userName: z
    .string()
    .regex(/^[^\s:\0]{1,64}$/, "must be a user of that machine, such as pi")
    .optional()
    .describe("Root, or somebody who may use sudo"),
  sshPassword: oneLine("a password").optional().describe("Password of that user, for SSH and sudo"),
  privateKey: z
    .string()
    .max(32_768, "must be a private key of at most 32768 characters")
    .optional()
    .describe("SSH private key in OpenSSH, PEM, PKCS#8 or PuTTY format"),
  passphrase: oneLine("a passphrase").optional().describe("Passphrase of the private key"),
  sudoPassword: oneLine("a password").optional().describe("Password for sudo, if it differs"),
  password: passwordSchema.optional().describe("Your own in this mesh"),
};

export const provisionInputSchema = z.strictObject({
  id: nodeIdSchema,
  cluster: z.string().max(63).optional().describe("Adds a member to this cluster, instead of all else"),
  ...sshFields,
});
export type ProvisionInput = z.output<typeof provisionInputSchema>;

export const deprovisionInputSchema = z.strictObject({
  id: nodeIdSchema,
  remove: z
    .enum(["kubernetes", "peer"], "must be kubernetes or peer")
    .describe("`peer` revokes the node as well, and takes what `provision` takes"),
  ...sshFields,
});
export type DeprovisionInput = z.output<typeof deprovisionInputSchema>;

/** One of the two is null. */
export const provisioningSchema = z.object({
  /** The machine's, to be compared by a person and sent back. */
  hostKey: z.string().nullable(),
  operation: operationViewSchema.nullable(),
});
export type Provisioning = z.infer<typeof provisioningSchema>;

export const provisionNode = procedure({
  name: "nodes.provision",
  summary: "Install the peer on a machine that was registered by hand, or add a member to a cluster",
  description:
    "Asked without `hostKey`, it only tells the machine's host key, for you to compare. Asked again with it and a login, it " +
    "answers with the operation that installs the peer and has it join. Passwords and keys stay in this node's memory " +
    "until then.",
  input: provisionInputSchema,
  output: provisioningSchema,
  right: { verb: "update", resource: "nodes", name: "id" },
  effect: "write",
  http: { method: "POST", path: "/api/v1/nodes/{id}/provision" },
});

export const deprovisionNode = procedure({
  name: "nodes.deprovision",
  summary: "Take Kubernetes or the peer off a node",
  description: "For `peer` it is asked twice, as `provision`.",
  input: deprovisionInputSchema,
  output: provisioningSchema,
  right: { verb: "update", resource: "nodes", name: "id" },
  effect: "destructive",
  http: { method: "POST", path: "/api/v1/nodes/{id}/deprovision" },
});

export const installationPageSchema = z.object({
  /** Of this node, by its address: a new machine may know no names. */
  url: z.string(),
  /** SHA-256 of the public key that it serves with, as `sha256//…`: what curl takes for `--pinnedpubkey`. */
  publicKey: z.string(),
});
export type InstallationPage = z.infer<typeof installationPageSchema>;

export const getInstallation = procedure({
  name: "installation.get",
  summary: "Where a new machine gets the install script of this node, with a join token",
  input: z.strictObject({}),
  output: installationPageSchema,
  right: { verb: "create", resource: "join-tokens" },
  http: { method: "GET", path: "/api/v1/installation" },
});

export const findMachinesInputSchema = z.strictObject({
  range: z
    .cidrv4("must be a range of addresses such as 192.168.1.0/24")
    .optional()
    .describe("Each address in it is tried once: at most 256, of a private network that the node is in"),
  node: nodeIdSchema.optional().describe("That looks around in its network; the asked one when left out"),
});

export const foundMachineSchema = z.object({
  address: z.string(),
  /** Of the machine with the next MAC address: the same Pi on Ethernet and on Wi-Fi, unless two were made one after the other. */
  otherAddresses: z.array(z.string()).optional(),
  macAddress: z.string(),
  /** What it has called itself when it got its address; null when that is not known. */
  name: z.string().nullable(),
  /** `range`: it answered in the range. `leases`: of a DHCP server on the node. `neighbours`: the node has spoken with it. */
  foundBy: z.array(z.enum(["range", "leases", "neighbours"])),
});
export type FoundMachine = z.infer<typeof foundMachineSchema>;

export const foundMachinesSchema = z.object({
  items: z.array(foundMachineSchema),
  /** That can be asked for. */
  ranges: z.array(z.string()),
  /** Lease files that the node cannot read. */
  problems: z.array(z.string()),
});
export type FoundMachines = z.infer<typeof foundMachinesSchema>;

export const findMachines = procedure({
  name: "machines.find",
  summary: "Find Raspberry Pis on the network that do not run Pi-Controller yet",
  description:
    "Without a range nothing is sent: it lists those with a lease of a DHCP server on the node (dnsmasq, ISC, Kea), and those " +
    "that the node has spoken with lately. Register one by its address, then install the peer there.",
  input: findMachinesInputSchema,
  output: foundMachinesSchema,
  right: { verb: "create", resource: "nodes" },
  effect: "read",
  at: ({ node }) => node,
  http: { method: "POST", path: "/api/v1/machines/find" },
});

/** What a person types on a new machine: nobody but the node with this key can answer, and the token is in no address. */
export function installCommand({ url, publicKey }: InstallationPage, token: string): string {
  const check = `--insecure --pinnedpubkey '${publicKey}'`;
  const body = `--json '{"token":"${token}"}'`;
  return `curl -fsS ${check} ${body} ${url}/api/v1/installation/script | sudo sh`;
}
