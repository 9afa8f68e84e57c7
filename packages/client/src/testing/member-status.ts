import type { SessionStatus } from "@pi-controller/schema";

/** A member's answer to `GET /api/v2/session` with a valid token. */
export const memberStatus: SessionStatus = {
  state: "member",
  node: "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN",
  nodeName: "pi",
  fingerprint: "",
  meshName: "home",
  principal: {
    userId: "1",
    userName: "ada",
    roles: [],
    rules: [],
    via: "api-token",
    idleExpiresAt: null,
    expiresAt: null,
    canUnseal: false,
  },
  oidc: null,
  clock: null,
  lockedUntil: null,
};
