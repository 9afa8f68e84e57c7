import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AuthorityKey } from "../../keys.ts";
import { publishOverdue } from "../../statements/building/authority.ts";
import { meshSecretStatement } from "../../statements/building/mesh-secrets.ts";
import { claimedKey } from "../../statements/signed-statement.ts";
import {
  type Envelope,
  memberSchema,
  type SigningKey,
  type Statement,
  type StatementOf,
  statementSchema,
} from "../../statements/statements.ts";
import type { Application } from "../protocol/messages.ts";
import type { Conversation } from "../protocol/transcript.ts";
import type { Contact, Contacts } from "./contacts.ts";
import { admit } from "./exchange.ts";
import type { PendingList } from "./pending-list.ts";
import type { EnrolmentComponents } from "./types.ts";

/** The components that approval and joining by token share. */
export interface AdmitterComponents extends EnrolmentComponents {
  readonly contacts: Contacts;
  readonly pending: PendingList;
  readonly admission: Admission;
}

export interface AdmissionInput {
  readonly node: NodeId;
  readonly application: Application;
  /** Makes the entry, when there is none yet that serves; called when it is this one's turn. @throws MeshError */
  entry(): Envelope;
  /** Signs the mesh secret for the node: the authority, or this node as its sponsor. */
  readonly signer: SigningKey;
}

export type Admission = ReturnType<typeof createAdmission>;

/**
 * Enters nodes among the members: on this peer's disk and in the document of the mesh before the node itself hears
 * of it, so that a node that takes itself for a member is one. One at a time, so that an entry that is there
 * already is found, and an interrupted admission goes on where it was.
 */
export function createAdmission({ logger, nodeKey, secrets, spread, trust }: EnrolmentComponents) {
  const turns = new SerialQueue();

  return {
    /**
     * @returns whether the node was no member before
     * @throws MeshError when the statements are not good; FAILED_PRECONDITION when this node is no member itself any more
     */
    enter(input: AdmissionInput): Promise<boolean> {
      return turns.run(async () => {
        const { node, application } = input;
        checkMember();
        // An entry for other keys is of a life before, which the node has forgotten.
        const known = trust.view.members.get(node);
        const entry = known?.boxKey === application.boxKey ? undefined : input.entry();
        const member = entry === undefined ? known : memberSchema.parse(JSON.parse(entry.statement));
        const envelopes = entry === undefined ? [] : [entry];
        if (member !== undefined) envelopes.push(...(await secretFor(member, input.signer, entry)));
        if (envelopes.length > 0) {
          await trust.publish(envelopes);
          // The new member cannot spread this itself: only peers that know it let it in. This node may be gone in a moment.
          await spread(envelopes);
        }
        await enterRequest(node, application.certificateRequest);
        return entry !== undefined;
      });
    },

    /** Tells a node that was entered that it is a member, if this one still is. @throws MeshError as `enter` and `admit` */
    complete(contact: Contact, conversation: Conversation): Promise<void> {
      checkMember();
      return admit(contact, conversation, bundleFor(contact.pending, trust.envelopes()));
    },

    /** As `publishOverdue`, in its turn. */
    catchUp(authority: AuthorityKey): Promise<void> {
      return turns.run(() => publishOverdue(trust, secrets, authority));
    },
  };

  /** @throws MeshError FAILED_PRECONDITION when this node was revoked or has left: nobody would hear of it from here */
  function checkMember(): void {
    if (trust.view.members.has(nodeKey.node)) return;
    throw new MeshError(
      "FAILED_PRECONDITION",
      "This node is no member of the mesh any more: it admits nobody",
    );
  }

  async function secretFor(
    member: StatementOf<"member">,
    signer: SigningKey,
    entry: Envelope | undefined,
  ): Promise<Envelope[]> {
    const secret = secrets.newest;
    if (secret === undefined) {
      throw new MeshError("FAILED_PRECONDITION", "This node does not have the secret of the mesh yet");
    }
    const given = trust.view.meshSecrets.get(member.node);
    if (entry === undefined && given !== undefined && given.epoch >= secret.epoch) return [];
    return [await meshSecretStatement(trust, member, secret, signer)];
  }

  /** A request that is no good keeps nobody out: the node makes another one later. */
  async function enterRequest(node: NodeId, request: Envelope | null): Promise<void> {
    if (request === null) return;
    try {
      if (claimedKey(request) !== `certificate-request/${node}`) {
        throw new MeshError("INVALID_ARGUMENT", "That is no request for this node's certificate");
      }
      await trust.publish([request]);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      logger.warn({ node, reason: error.message }, "The certificate request of a new member was not taken");
    }
  }
}

/** Characters of all texts taken together: what a request may hold, with room for signatures and quoting. */
const MAX_LENGTH = 8 * 1024 * 1024;

/**
 * The statements for a new member: all of them, if they fit in one message. Otherwise it gets its own and those
 * needed to verify its entry, and receives the rest from the first member that it connects to.
 */
export function bundleFor(
  node: NodeId,
  envelopes: readonly Envelope[],
  maxLength: number = MAX_LENGTH,
): readonly Envelope[] {
  const length = envelopes.reduce((sum, { statement }) => sum + statement.length, 0);
  if (length <= maxLength) return envelopes;
  return envelopes.filter(({ statement }) => isNeeded(node, statementSchema.parse(JSON.parse(statement))));
}

function isNeeded(node: NodeId, statement: Statement): boolean {
  switch (statement.kind) {
    case "genesis":
    case "authority":
    case "join-token":
    case "member":
    case "revocation":
    case "user":
    case "role":
      return true;
    case "mesh-secret":
    case "certificate-request":
    case "certificate":
      return statement.node === node;
    case "credential":
    case "api-token":
    case "dating":
    case "client-certificate":
      return false;
  }
}
