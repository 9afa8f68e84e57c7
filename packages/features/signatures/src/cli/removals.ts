import {
  type Removal,
  removeUser,
  revokeApiToken,
  revokeNode,
  type Takeover,
  updateUser,
} from "@pi-controller/access/contract";
import { type Caller, type CommandEntry, command, plainText } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { listSignatures, planRemoval, type RemovalPlan, TAKEOVER_TIMEOUT_MS } from "../contract/index.ts";
import { canTakeOver, countRecords, planSections } from "../contract/texts.ts";

const NODE_WARNING = `Revoking a node cannot be undone. All other nodes stop accepting it, and:
  - logins made on it end; if that includes yours, log in on another node
  - its devices and rules are removed, until you give them to a new node with pictl nodes replace;
    they are not kept if you are connected to the node that you revoke
  - it leaves its Kubernetes cluster, if any. A server's disk holds the cluster's keys and Secrets: if it was stolen,
    run pictl clusters rotate-tokens. Without its only server, a cluster needs pictl clusters restore,
    and without a majority of its servers, pictl clusters recover
`;
const AS_STOLEN = `It counts as stolen: API tokens created on it end, and jobs that were submitted through it are suspended.
If it was not stolen, add --retired, which keeps them.
`;
const OFFER = "To make them yours, so that they keep running, add --take-over.\n";
const options = { timeoutMs: TAKEOVER_TIMEOUT_MS };

/** Gives the commands that withdraw access their plans. */
export function removalCommands(): CommandEntry[] {
  let shown: RemovalPlan | undefined;
  const asShown = <Input extends Takeover & Pick<Removal, "retired">>(input: Input): Input =>
    input.takeOver || input.retired ? { planId: shown?.id, ...input } : input;

  async function planText(client: Caller, removal: Removal, takesOver = false): Promise<string> {
    try {
      shown = await client.call(planRemoval, removal);
    } catch (error) {
      // A failed plan must not keep an admin from withdrawing access, but nothing is signed unseen.
      if (!(error instanceof MeshError) || takesOver) throw error;
      return `${plainText(`Could not list what depends on it: ${error.message}`)}\n`;
    }
    const sections = planSections(shown, takesOver).map(
      ({ heading, lines }) => `${heading}:\n${lines.map((line) => `  - ${plainText(line)}\n`).join("")}`,
    );
    const isOffered = !takesOver && removal.kind !== "node" && canTakeOver(shown);
    return sections.join("") + (isOffered ? OFFER : "");
  }

  return [
    command(planRemoval, {
      example: "user user-k3v9q2m7x4",
      problems: ({ unlisted }) => unlisted.map((error) => `The list may be incomplete: ${error}`),
    }),
    command(updateUser, {
      plan: async (client, { disabled, id, takeOver }) =>
        disabled ? planText(client, { kind: "user", id }, takeOver) : "",
      call: (client, input) => client.call(updateUser, asShown(input), options),
    }),
    command(removeUser, {
      plan: async (client, { id, takeOver }) =>
        `This removes the user for good.\n${await planText(client, { kind: "user", id }, takeOver)}`,
      call: (client, input) => client.call(removeUser, asShown(input), options),
    }),
    command(revokeApiToken, {
      plan: async (client, { id, takeOver }) =>
        `This revokes the API token for good.\n${await planText(client, { kind: "api-token", id }, takeOver)}`,
      call: (client, input) => client.call(revokeApiToken, asShown(input), options),
    }),
    command(revokeNode, {
      plan: async (client, { id, retired = false }) =>
        NODE_WARNING +
        (await planText(client, { kind: "node", id, retired }, retired)) +
        (retired ? "" : AS_STOLEN),
      call: (client, input) => client.call(revokeNode, asShown(input), options),
      sideEffects: lapsedLines,
    }),
  ];
}

/** A node is revoked even if its takeover fails. */
async function lapsedLines(client: Caller): Promise<string[]> {
  try {
    const { length } = (await client.call(listSignatures, { lapsed: true })).items;
    return length === 0
      ? []
      : [`${countRecords(length)} lapsed. To renew, run: pictl security signatures renew`];
  } catch (error) {
    // The revocation may have ended this login.
    if (error instanceof MeshError) return [];
    throw error;
  }
}
