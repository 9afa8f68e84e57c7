import type { Clock } from "@pi-controller/runtime";
import {
  type Approval,
  type LoginApproval,
  MeshError,
  type NodeId,
  type PendingNode,
} from "@pi-controller/schema";
import { fingerprintOf, parseSetupCode } from "../../crypto/index.ts";
import type { ActingUser } from "../../keys.ts";
import { type AuthorityKey, withAuthority } from "../../keys.ts";
import { codeError, SETUP_CODE_FORM } from "../protocol/messages.ts";
import { type AdmitterComponents, enterAndAnnounce } from "./admission.ts";
import type { Contact } from "./contacts.ts";
import { greet, proveCode } from "./exchange.ts";

/**
 * Admits a node whose set-up code or login a user has entered, and announces it to the mesh before it adds itself to the
 * roster.
 *
 * @throws MeshError as `Enrolment.approve`; NOT_FOUND if the node is not pending
 */
export async function approve(
  components: AdmitterComponents,
  node: NodeId,
  approval: Approval | LoginApproval,
  acting: ActingUser,
): Promise<PendingNode> {
  const { admission, clock, contacts, keyring, nameOf, pending, trust } = components;
  const { labels, name, password } = approval;
  const codeOf = codeSource(clock, approval);
  const found = pending.get(node) ?? interrupted(components, node);
  const { addresses } = found;

  const meet = async (contact: Contact, authority: AuthorityKey) => {
    // Only a greeting tells whether the node has joined this mesh in an earlier attempt.
    if (!("code" in approval) && trust.view.members.has(node)) await greet(clock, contact, trust.view.meshId);
    const code = await codeOf(contact);
    const { conversation } = await greet(clock, contact, trust.view.meshId);
    const application = await proveCode(clock, contact, conversation, code);
    const admittedBy = { kind: "authority", user: authority.user.user.id } as const;
    const entry = () =>
      trust.sign({ kind: "member", node, boxKey: application.boxKey, admittedBy }, [authority]);
    const isNew = await admission.enter({ node, application, entry });
    const wish = { name, labels, ownName: found.name, addresses };
    const news = { by: acting.principal.userName, joinToken: null, correlationId: acting.correlationId };
    await enterAndAnnounce(components, node, wish, isNew ? news : undefined);
    await admission.catchUp(authority);
    await components.signCertificates?.(authority);
    await admission.complete(contact, conversation);
  };

  // Check the password first, so that only authenticated users can try codes through this node.
  return withAuthority(keyring, acting, password, async (authority) => {
    try {
      await contacts.reach({ node, addresses }, (contact) => meet(contact, authority));
    } catch (error) {
      if (!isDone(components, node, error)) {
        if (error instanceof MeshError) pending.note(node, error.message);
        throw error;
      }
    }
    pending.forget(node);
    // The roster appends a suffix to a name that is taken.
    return { ...found, name: nameOf(node), problem: null };
  });
}

/**
 * @returns a function that gives the node's set-up code: the one that was typed, or the one that the node gives for the Pi's login
 * @throws MeshError INVALID_ARGUMENT naming `code` if it is malformed
 */
function codeSource(clock: Clock, approval: Approval | LoginApproval): (contact: Contact) => Promise<string> {
  if (!("code" in approval)) {
    return async (contact) => (await import("../pi-login/fetch-code.ts")).fetchCode(clock, contact, approval);
  }
  const code = parseSetupCode(approval.code);
  if (code === undefined) throw codeError("Invalid set-up code", SETUP_CODE_FORM);
  return async () => code;
}

/** Handles a node that is no longer pending because it became a member without its approver finding out. */
function interrupted({ nameOf, trust }: AdmitterComponents, node: NodeId): PendingNode {
  const member = trust.view.members.get(node);
  if (member === undefined) {
    const message = `${node} is not waiting for approval here. If it is on another network, look it up by its address`;
    throw new MeshError("NOT_FOUND", message);
  }
  const shown = { id: node, name: nameOf(node), fingerprint: fingerprintOf(node) };
  return { ...shown, addresses: [], joinToken: null, foundAt: member.issuedAt, problem: null };
}

/**
 * When an interrupted approval is retried, a node that already joined is either unreachable as a pending node or says
 * so.
 */
function isDone({ aliveMembers, trust }: AdmitterComponents, node: NodeId, error: unknown): boolean {
  if (!(error instanceof MeshError) || !trust.view.members.has(node)) return false;
  return error.code === "ALREADY_EXISTS" || (error.code === "UNAVAILABLE" && aliveMembers().includes(node));
}
