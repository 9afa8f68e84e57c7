import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AuthorityKey } from "../../keys.ts";
import { publishOverdue } from "../../statements/building/authority.ts";
import { claimedKey } from "../../statements/signed-statement.ts";
import { type Envelope, type Statement, statementSchema } from "../../statements/statements.ts";
import type { Application } from "../protocol/messages.ts";
import type { Conversation } from "../protocol/transcript.ts";
import type { Contact, Contacts } from "./contacts.ts";
import { admit } from "./exchange.ts";
import type { PendingList } from "./pending-list.ts";
import type { EnrolmentComponents, NodeWish } from "./types.ts";

/** The components that approval and joining by token share. */
export interface AdmitterComponents extends EnrolmentComponents {
  readonly contacts: Contacts;
  readonly pending: PendingList;
  readonly admission: Admission;
}

export interface AdmissionInput {
  readonly node: NodeId;
  readonly application: Application;
  /** Creates the member entry if there is no usable one. Called inside the queue. @throws MeshError */
  entry(): Envelope;
}

/** Adds a member to the roster, and announces a new one under the name that it has got there, which may have a suffix. */
export async function enterAndAnnounce(
  { enterNode, events, nameOf }: EnrolmentComponents,
  node: NodeId,
  wish: NodeWish,
  news:
    | { readonly by: string; readonly joinToken: string | null; readonly correlationId?: string }
    | undefined,
): Promise<void> {
  let name = wish.name ?? wish.ownName;
  try {
    await enterNode(node, wish);
    name = nameOf(node);
  } finally {
    // The node is a member even if the roster has failed, and a second attempt would not find it new.
    if (news !== undefined) {
      const { correlationId, ...data } = news;
      events.emit("security.node.admitted", { node, data: { name, ...data }, correlationId });
    }
  }
}

export type Admission = ReturnType<typeof createAdmission>;

/**
 * Adds members. The entry is written to this peer's disk and the mesh document before the node is notified, so a node
 * that believes it is a member really is one. Admissions are serialized, so that an existing entry is found and an
 * interrupted admission resumes.
 */
export function createAdmission({ logger, nodeKey, spread, trust }: EnrolmentComponents) {
  const turns = new SerialQueue();

  return {
    /**
     * @returns whether a new entry was created
     * @throws MeshError if the statements are invalid; FAILED_PRECONDITION if this node is no longer a member
     */
    enter(input: AdmissionInput): Promise<boolean> {
      return turns.run(async () => {
        const { node, application } = input;
        checkMember();
        // An entry with different keys is from an earlier enrolment that the node no longer remembers.
        const known = trust.view.members.get(node);
        const entry = known?.boxKey === application.boxKey ? undefined : input.entry();
        if (entry !== undefined) {
          await trust.publish([entry]);
          // The new member cannot spread this itself, because only peers that know it accept it, and this node may go
          // down at any moment.
          await spread([entry]);
        }
        await enterRequest(node, application.certificateRequest);
        return entry !== undefined;
      });
    },

    /**
     * Notifies an admitted node, provided that this node is still a member.
     *
     * @throws MeshError as `enter` and `admit`
     */
    complete(contact: Contact, conversation: Conversation): Promise<void> {
      checkMember();
      return admit(contact, conversation, bundleFor(contact.pending, trust.envelopes()));
    },

    /** Runs `publishOverdue` in the admission queue. */
    catchUp(authority: AuthorityKey): Promise<void> {
      return turns.run(() => publishOverdue(trust, authority));
    },
  };

  /** @throws MeshError FAILED_PRECONDITION if this node was revoked or has left, and so cannot spread an admission */
  function checkMember(): void {
    if (trust.view.members.has(nodeKey.node)) return;
    throw new MeshError(
      "FAILED_PRECONDITION",
      "This node is no longer a member of the mesh, so it cannot admit other nodes",
    );
  }

  /** An invalid request does not block admission, because the node sends another later. */
  async function enterRequest(node: NodeId, request: Envelope | null): Promise<void> {
    if (request === null) return;
    try {
      if (claimedKey(request) !== `certificate-request/${node}`) {
        throw new MeshError("INVALID_ARGUMENT", "The certificate request is not for this node");
      }
      await trust.publish([request]);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      logger.warn({ node, reason: error.message }, "Rejected a new member's certificate request");
    }
  }
}

/** Limit on the total statement text, in characters, leaving room in the request for signatures and escaping. */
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
    case "root":
    case "join-token":
    case "member":
    case "revocation":
    case "user":
    case "role":
    case "ended-grants":
    case "logout":
    case "second-factor":
    case "login-policy":
      return true;
    case "certificate-request":
    case "certificate":
      return statement.node === node;
    case "credential":
    case "code-use":
    case "api-token":
    case "renamed-grant":
    case "token-logout":
    case "dating":
    case "ended-sessions":
    case "root-report":
    case "credential-use":
    case "kept-signatures":
    case "client-certificate":
    case "oidc-provider":
      return false;
  }
}
