import type { SessionStatus } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type PeerStatus, statusText } from "./status-text.ts";

const session: SessionStatus = {
  state: "unclaimed",
  node: "12D3KooW",
  nodeName: "pi-a",
  fingerprint: "ABCD-EFGH",
  meshName: null,
  principal: null,
  oidc: null,
  clock: null,
  lockedUntil: null,
};
const waiting: PeerStatus = {
  version: "1.2.3",
  urls: ["https://pi-a.local:8080", "https://192.168.1.20:8080"],
  session,
  health: { live: true, ready: false, checks: [] },
  certificateFingerprint: "AB:CD",
  setupCode: "AAAAA-BBBBB-CCCCC-DDDDD",
  unitState: "active",
  lastError: undefined,
};

describe("the status text", () => {
  it("shows the URLs, set-up code and fingerprint until the node is set up", () => {
    const text = statusText(waiting);
    for (const part of [...waiting.urls, "AAAAA-BBBBB-CCCCC-DDDDD", "not part of a mesh yet", "AB:CD"])
      expect(text).toContain(part);
    expect(text).not.toContain("wrong");
  });

  it("suggests sudo if the user cannot read the set-up code", () => {
    expect(statusText({ ...waiting, setupCode: null })).toContain("sudo pi-controller status");
  });

  it("shows a member's name, mesh and failed checks", () => {
    const text = statusText({
      ...waiting,
      session: { ...session, state: "member", meshName: "garden" },
      setupCode: undefined,
      health: {
        live: true,
        ready: false,
        checks: [{ name: "storage", ok: false, detail: "the disk is full" }],
      },
    });
    expect(text).toContain("pi-a is a node of the mesh garden");
    expect(text).toContain("storage: the disk is full");
    expect(text).not.toContain("Set-up code");
  });

  it("explains what to do about a read-only disk", () => {
    const text = statusText({ ...waiting, session: { ...session, state: "member", storage: "read-only" } });
    expect(text).toContain("The disk is read-only");
    expect(text).toContain("replace the card");
  });

  it("explains why the peer is not running, and how to start it", () => {
    const text = statusText({
      ...waiting,
      session: undefined,
      unitState: "failed",
      lastError: "The port 8080 is taken",
    });
    expect(text).toContain("The port 8080 is taken");
    expect(text).toContain("sudo systemctl start pi-controller");
  });
});
