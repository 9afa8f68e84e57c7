import {
  isStolen,
  removeUser,
  revokeApiToken,
  revokeClientCertificate,
  revokeNode,
  revokeOidcProvider,
} from "@pi-controller/access/contract";
import { askYesOrNo, type CommandEntry, command } from "@pi-controller/cli-kit";
import { planRemoval } from "../contract/index.ts";

const NODE_WARNING = `Revoking a node cannot be undone. All other nodes stop accepting it, and:
  - logins made on it end; if that includes yours, log in on another node
  - its devices and rules are removed, until you give them to a new node with pictl nodes replace;
    they are not kept if you are connected to the node that you revoke
  - it leaves its Kubernetes cluster, if any. A server's disk holds the cluster's keys and Secrets: if it was stolen,
    run pictl clusters rotate-tokens. Without its only server, a cluster needs pictl clusters restore,
    and without a majority of its servers, pictl clusters recover
`;
const AS_STOLEN =
  "It counts as stolen: API tokens created on it end, and jobs that were submitted through it are suspended.\n";
const AS_RETIRED =
  "It counts as not stolen, so API tokens created on it keep working. After a theft, add --stolen.\n";
const REVIEW =
  "What was set up with this access may stop. Review it with: pictl security signatures list --lapsed\n";
const GOES_ON = "What was set up with this access keeps running. After a theft, add --stolen.\n";

function warning(effect: string): {
  plan(client: unknown, input: Parameters<typeof isStolen>[0]): Promise<string>;
} {
  return { plan: async (_client, input) => `${effect}\n${isStolen(input) ? REVIEW : GOES_ON}` };
}

/** What the commands that withdraw access say before they ask for confirmation. */
export const removalCommands: readonly CommandEntry[] = [
  command(planRemoval, { example: "user user-k3v9q2m7x4" }),
  command(removeUser, warning("This removes the user for good.")),
  command(revokeApiToken, warning("This revokes the API token for good.")),
  command(revokeClientCertificate, warning("This revokes the certificate for good.")),
  command(revokeOidcProvider, warning("This ends all logins through the provider.")),
  command(revokeNode, {
    async ask(terminal, input) {
      if (input.stolen !== undefined || input.retired !== undefined || isStolen(input)) return {};
      return { stolen: await askYesOrNo(terminal, "Was it stolen, or might somebody else have its card?") };
    },
    plan: async (_client, input) => NODE_WARNING + (isStolen(input) ? AS_STOLEN + REVIEW : AS_RETIRED),
  }),
];
