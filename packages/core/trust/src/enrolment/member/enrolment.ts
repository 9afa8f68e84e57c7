import { Subscriptions } from "@pi-controller/runtime";
import { unlockUser } from "../../keys.ts";
import type { TrustView } from "../../statements/view.ts";
import { createAdmission } from "./admission.ts";
import { approve } from "./approvals.ts";
import { createContacts } from "./contacts.ts";
import { createJoinToken, isGoodJoinToken, listJoinTokens, revokeJoinToken } from "./join-tokens.ts";
import { joinRequestVerifier, lookUpPending, PendingList } from "./pending-list.ts";
import { createDeparture, revocationAnswers, revoker } from "./revocations.ts";
import { TokenAdmission } from "./token-admission.ts";
import type { Enrolment, EnrolmentComponents } from "./types.ts";

/** Creates the service with which a member admits and revokes nodes. */
export function createEnrolment(components: EnrolmentComponents): Enrolment {
  const { aliveMembers, discovery, events, keyring, nodeKey, trust } = components;
  const pending = new PendingList(components);
  const admission = createAdmission(components);
  const admitter = { ...components, pending, admission, contacts: createContacts(components) };
  // A separate contact pool, so that fake nodes claiming to have a token cannot delay a user's approval.
  const tokenAdmission = new TokenAdmission({ ...admitter, contacts: createContacts(components) });
  const verifyJoinRequest = joinRequestVerifier(components);
  const departure = createDeparture(components);
  const subscriptions = new Subscriptions();
  /** Each token's use count when its overuse was last reported. */
  const overused = new Map<string, number>();

  return {
    name: "enrolment",
    async start() {
      subscriptions.add(
        pending.follow(),
        trust.observe((view) => tellOveruse(view)),
      );
      tokenAdmission.start();
      departure.start();
      for (const node of pending.all()) tokenAdmission.consider(node);
      if (discovery === undefined) return;
      const stop = discovery.observe(({ kind, peer }) => {
        const joinToken = peer.joinToken ?? null;
        if (kind === "found") tokenAdmission.consider({ id: peer.peer, joinToken });
        else tokenAdmission.forget(peer.peer);
      });
      subscriptions.add(stop);
    },
    async stop() {
      subscriptions.end();
      tokenAdmission.stop();
      departure.stop();
    },
    pending() {
      const alive = new Set(aliveMembers());
      return pending.all().filter(({ id }) => !(trust.view.members.has(id) && alive.has(id)));
    },
    async lookUp({ address }) {
      const node = await lookUpPending(admitter, address);
      tokenAdmission.consider(node, 0);
      return node;
    },
    knock(knock, origin) {
      const node = pending.add(verifyJoinRequest(knock, origin.address));
      // No delay, because no other member received this request.
      tokenAdmission.consider(node, 0);
    },
    revocationOf: revocationAnswers(components),
    approve: (node, approval, acting) => approve(admitter, node, approval, acting),
    joinTokens: () => listJoinTokens(components),
    createJoinToken: (request, acting) => createJoinToken(components, request, acting),
    isGoodJoinToken: (token) => isGoodJoinToken(components, token),
    revokeJoinToken: (id, confirmation, acting) => revokeJoinToken(components, id, confirmation, acting),
    revoke: revoker(components),
    async leave({ password }, acting) {
      await unlockUser(keyring, acting, password);
      await departure.leave(acting.correlationId);
    },
    leaveFromConsole: () => departure.leave(),
  };

  /** During a partition, a token may admit more nodes than its limit. They stay members, and an event reports it. */
  function tellOveruse(view: TrustView): void {
    for (const { id, uses } of view.joinTokens.values()) {
      const used = view.usesOf(id);
      if (used <= uses || used <= (overused.get(id) ?? 0)) continue;
      overused.set(id, used);
      const data = { joinToken: id, uses, used };
      events.emit("security.join-token.overused", { node: nodeKey.node, data });
    }
  }
}
