import { inviteUser, listUsers, type NewInvitation } from "@pi-controller/access/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";
import { startMixedPair } from "./mixed-peers.ts";

const RELEASE_WITHOUT_INVITATIONS = { commit: "746ced91" };
const BUILD_TIMEOUT_MS = 600_000;
const newPassword = "plum tractor window eleven";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.history))("a node of a release without invitations", () => {
  let current: PeerProcess;
  let old: PeerProcess;
  let invitation: NewInvitation;

  beforeAll(async () => {
    [current, old] = await startMixedPair(cleanup, RELEASE_WITHOUT_INVITATIONS);
    invitation = await clientOf(current).call(inviteUser, {
      displayName: "李明",
      roles: ["monitor"],
      password: current.access.password,
    });
    await waitFor(
      "the old node has the user",
      async () => (await clientOf(old).call(listUsers, {})).items.length === 2,
    );
  }, BUILD_TIMEOUT_MS);

  const logIn = (password: string) =>
    old.send("POST", "/api/v1/session", { userName: invitation.userName, password });

  it("does not take the token for a password", async () => {
    expect((await logIn(invitation.token)).status).toBe(401);
  });

  it("logs an invited user in with the password that they chose", async () => {
    await clientOf(current).session.acceptInvitation({ token: invitation.token, newPassword });
    await expect
      .poll(() => logIn(newPassword))
      .toMatchObject({ body: { principal: { displayName: "李明" } } });
  });
});
