import { reservationId, STALE_TOKEN, TOKEN } from "@pi-controller/pins/testing";
import { INSTALL_TOKEN } from "./memory-installation.ts";
import { nodeId } from "./samples.ts";
import { FINGERPRINT, PASSWORD, SETUP_CODE, TOKEN_ID, userView } from "./security-samples.ts";

export interface RouteRequest {
  readonly path: string;
  readonly body?: unknown;
}

const ADA = userView("ada", []).id;
const confirmation = { password: PASSWORD };
const sessionId = "00000000-0000-4000-8000-000000000000";
const rules = [{ verbs: ["get"], resources: ["nodes"] }];

/** A valid request for each route that has no procedure, and for the procedures that the tests of the edge use. */
export const routeRequests: Readonly<Record<string, RouteRequest>> = {
  "GET /api/v2/nodes": { path: "/api/v2/nodes" },
  "POST /api/v2/nodes": { path: "/api/v2/nodes", body: { address: "10.0.0.7" } },
  "GET /api/v2/nodes/{id}": { path: `/api/v2/nodes/${nodeId(1)}` },
  "PATCH /api/v2/nodes/{id}": { path: `/api/v2/nodes/${nodeId(1)}`, body: { name: "roof" } },
  "DELETE /api/v2/nodes/{id}": { path: `/api/v2/nodes/${nodeId(4)}` },
  "GET /api/v2/nodes/{id}/metrics": { path: `/api/v2/nodes/${nodeId(1)}/metrics` },
  "GET /api/v2/nodes/{id}/time": { path: `/api/v2/nodes/${nodeId(1)}/time` },
  "GET /api/v2/nodes/{id}/wear": { path: `/api/v2/nodes/${nodeId(1)}/wear` },
  "GET /api/v2/events": { path: "/api/v2/events" },
  "GET /api/v2/events/stream": { path: "/api/v2/events/stream" },
  "GET /api/v2/pins/changes": { path: "/api/v2/pins/changes" },
  "GET /api/v2/mesh": { path: "/api/v2/mesh" },
  "GET /api/v2/openapi.json": { path: "/api/v2/openapi.json" },
  "GET /api/v2/clients/{fileName}": { path: "/api/v2/clients/sdk.tgz" },
  "GET /api/v2/protos": { path: "/api/v2/protos" },
  "GET /api/v2/protos/{fileName}": { path: "/api/v2/protos/common.proto" },
  "GET /healthz": { path: "/healthz" },
  "GET /readyz": { path: "/readyz" },
  "GET /metrics": { path: "/metrics" },
  "GET /metrics/targets": { path: "/metrics/targets" },
  "GET /api/v2/session": { path: "/api/v2/session" },
  "POST /api/v2/session": { path: "/api/v2/session", body: { userName: "ada", password: PASSWORD } },
  "DELETE /api/v2/session": { path: "/api/v2/session" },
  "PUT /api/v2/session/password": {
    path: "/api/v2/session/password",
    body: { password: PASSWORD, newPassword: "staple-staple-staple" },
  },
  "POST /api/v2/session/failover-pass": {
    path: "/api/v2/session/failover-pass",
    body: { publicKey: "BAAA" },
  },
  "POST /api/v2/session/jwt": { path: "/api/v2/session/jwt" },
  "POST /api/v2/session/stop-pass": { path: "/api/v2/session/stop-pass" },
  "GET /api/v2/sessions": { path: "/api/v2/sessions?all=true" },
  "DELETE /api/v2/sessions/{id}": { path: `/api/v2/sessions/${sessionId}` },
  "POST /api/v2/invitations/find": { path: "/api/v2/invitations/find", body: { token: "5eed" } },
  "POST /api/v2/invitations/accept": {
    path: "/api/v2/invitations/accept",
    body: { token: "5eed", newPassword: "another long password" },
  },
  "POST /api/v2/recovery": {
    path: "/api/v2/recovery",
    body: { resetCode: "AAAAA-AAAAA-AAAAA-AAAAA", kitKey: "on paper", newPassword: "another long password" },
  },
  "POST /api/v2/terminal-logins": {
    path: "/api/v2/terminal-logins",
    body: { name: "pictl on laptop", publicKey: "A".repeat(43), expiresInDays: 30 },
  },
  "GET /api/v2/terminal-logins/{id}": { path: `/api/v2/terminal-logins/${sessionId}` },
  "POST /api/v2/terminal-logins/find": { path: "/api/v2/terminal-logins/find", body: { code: "AAAA-AAAA" } },
  "POST /api/v2/terminal-logins/approve": {
    path: "/api/v2/terminal-logins/approve",
    body: { code: "AAAA-AAAA", ...confirmation },
  },
  "GET /api/v2/oidc/login": { path: "/api/v2/oidc/login" },
  "GET /api/v2/oidc/callback": { path: "/api/v2/oidc/callback?code=good" },
  "GET /api/v2/api-tokens": { path: "/api/v2/api-tokens?all=true" },
  "POST /api/v2/api-tokens": {
    path: "/api/v2/api-tokens",
    body: { name: "backup", expiresInDays: 30, ...confirmation },
  },
  "POST /api/v2/api-tokens/{id}/revoke": {
    path: `/api/v2/api-tokens/${TOKEN_ID}/revoke`,
    body: confirmation,
  },
  "GET /api/v2/users": { path: "/api/v2/users" },
  "POST /api/v2/users": {
    path: "/api/v2/users",
    body: { name: "bob", roles: ["monitor"], newPassword: "staple-staple-staple", ...confirmation },
  },
  "GET /api/v2/users/{id}": { path: `/api/v2/users/${ADA}` },
  "PATCH /api/v2/users/{id}": { path: `/api/v2/users/${ADA}`, body: { roles: ["admin"], ...confirmation } },
  "POST /api/v2/users/{id}/remove": { path: `/api/v2/users/${ADA}/remove`, body: confirmation },
  "GET /api/v2/roles": { path: "/api/v2/roles" },
  "GET /api/v2/roles/{name}": { path: "/api/v2/roles/gardener" },
  "PATCH /api/v2/roles/{name}": {
    path: "/api/v2/roles/gardener?shallow=true",
    body: { rules, ...confirmation },
  },
  "POST /api/v2/roles/{name}/remove": { path: "/api/v2/roles/gardener/remove", body: confirmation },
  "GET /api/v2/oidc-providers": { path: "/api/v2/oidc-providers" },
  "POST /api/v2/oidc-providers/trust": { path: "/api/v2/oidc-providers/trust", body: confirmation },
  "POST /api/v2/oidc-providers/{id}/revoke": {
    path: `/api/v2/oidc-providers/${TOKEN_ID}/revoke`,
    body: confirmation,
  },
  "GET /api/v2/pending-nodes": { path: "/api/v2/pending-nodes" },
  "POST /api/v2/pending-nodes": { path: "/api/v2/pending-nodes", body: { address: "192.168.1.27" } },
  "POST /api/v2/pending-nodes/{id}/approve": {
    path: `/api/v2/pending-nodes/${nodeId(7)}/approve`,
    body: { code: SETUP_CODE, ...confirmation },
  },
  "POST /api/v2/pending-nodes/{id}/approve-with-login": {
    path: `/api/v2/pending-nodes/${nodeId(7)}/approve-with-login`,
    body: { piUser: "pi", piPassword: PASSWORD, ...confirmation },
  },
  "POST /api/v2/enrolment/knock": {
    path: "/api/v2/enrolment/knock",
    body: {
      node: nodeId(7),
      name: "pi-7",
      joinToken: TOKEN_ID,
      addresses: ["/ip4/192.168.1.27/tcp/4101"],
      at: "2026-11-21T10:00:00.000Z",
      signature: "c2lnbmF0dXJl",
    },
  },
  "POST /api/v2/installation/script": {
    path: "/api/v2/installation/script",
    body: { token: INSTALL_TOKEN },
  },
  "POST /api/v2/installation/package": {
    path: "/api/v2/installation/package",
    body: { token: INSTALL_TOKEN, architecture: "arm64" },
  },
  "GET /api/v2/enrolment/revocation": {
    path: `/api/v2/enrolment/revocation?node=${nodeId(4)}&signature=${"A".repeat(86)}`,
  },
  "GET /api/v2/enrolment/sign-of-life": {
    path: `/api/v2/enrolment/sign-of-life?challenge=${"0".repeat(64)}&signature=${"A".repeat(86)}`,
  },
  "GET /api/v2/join-tokens": { path: "/api/v2/join-tokens" },
  "POST /api/v2/join-tokens": {
    path: "/api/v2/join-tokens",
    body: { label: "shelf", expiresInHours: 24, uses: 10, ...confirmation },
  },
  "POST /api/v2/join-tokens/{id}/revoke": {
    path: `/api/v2/join-tokens/${TOKEN_ID}/revoke`,
    body: confirmation,
  },
  "POST /api/v2/nodes/{id}/revoke": { path: `/api/v2/nodes/${nodeId(4)}/revoke`, body: confirmation },
  "POST /api/v2/mesh/leave": { path: "/api/v2/mesh/leave", body: confirmation },
  "GET /api/v2/certificates": { path: "/api/v2/certificates" },
  "POST /api/v2/certificates/renew": { path: "/api/v2/certificates/renew" },
  "GET /api/v2/certificates/root": { path: "/api/v2/certificates/root" },
  "GET /api/v2/root-certificate": { path: "/api/v2/root-certificate" },
  "POST /api/v2/root-certificate/replace": { path: "/api/v2/root-certificate/replace", body: confirmation },
  "POST /api/v2/certificates/certify": { path: "/api/v2/certificates/certify", body: confirmation },
  "POST /api/v2/root-certificate/cancel": { path: "/api/v2/root-certificate/cancel", body: confirmation },
  "POST /api/v2/root-certificate/finish": { path: "/api/v2/root-certificate/finish", body: confirmation },
  "GET /root.pem": { path: "/root.pem" },
  "GET /root.crt": { path: "/root.crt" },
  "GET /api/v2/client-certificates": { path: "/api/v2/client-certificates?all=true" },
  "POST /api/v2/client-certificates": {
    path: "/api/v2/client-certificates",
    body: { userId: ADA, name: "ci", request: "PEM", expiresInDays: 30, ...confirmation },
  },
  "POST /api/v2/client-certificates/{fingerprint}/revoke": {
    path: `/api/v2/client-certificates/${FINGERPRINT}/revoke`,
    body: confirmation,
  },
  "GET /api/v2/audit": { path: "/api/v2/audit" },
  "GET /api/v2/inventory": { path: "/api/v2/inventory" },
  "GET /api/v2/pins": { path: "/api/v2/pins" },
  "POST /api/v2/pins": {
    path: "/api/v2/pins",
    body: { node: nodeId(1), resource: "GPIO4", mode: { kind: "output" } },
  },
  "GET /api/v2/pins/{id}": { path: `/api/v2/pins/${reservationId(0)}` },
  "PUT /api/v2/pins/{id}": {
    path: `/api/v2/pins/${reservationId(0)}`,
    body: { token: TOKEN, value: { level: "high" } },
  },
  "DELETE /api/v2/pins/{id}": { path: `/api/v2/pins/${reservationId(2)}?token=${TOKEN}` },
  "POST /api/v2/pins/{id}/renew": {
    path: `/api/v2/pins/${reservationId(0)}/renew`,
    body: { token: TOKEN },
  },
  "POST /api/v2/pins/{id}/transfer": {
    path: `/api/v2/pins/${reservationId(0)}/transfer`,
    body: { token: TOKEN, to: "mona" },
  },
  "POST /api/v2/pins/batch": {
    path: "/api/v2/pins/batch",
    body: {
      writes: [
        { id: reservationId(0), token: TOKEN, value: { level: "low" } },
        { id: reservationId(99), token: TOKEN, value: { dutyCycle: 0.5, frequencyHz: 50 } },
      ],
    },
  },
  "POST /api/v2/pins/{id}/i2c": {
    path: `/api/v2/pins/${reservationId(0)}/i2c`,
    body: {
      token: TOKEN,
      operations: [
        { op: "write", bytes: [1, 2] },
        { op: "read", length: 4 },
        { op: "write-register", register: 3, bytes: [255] },
        { op: "read-register", register: 0xd0, length: 2 },
      ],
    },
  },
  "POST /api/v2/pins/{id}/spi": {
    path: `/api/v2/pins/${reservationId(0)}/spi`,
    body: { token: TOKEN, transfers: [{ bytes: [0x9f, 0, 0] }] },
  },
  "GET /api/v2/nodes/{id}/pins": { path: `/api/v2/nodes/${nodeId(1)}/pins` },
  "POST /api/v2/nodes/{id}/i2c/{bus}/scan": { path: `/api/v2/nodes/${nodeId(1)}/i2c/1/scan` },
  "GET /api/v2/pin-stops": { path: "/api/v2/pin-stops" },
  "POST /api/v2/pin-stops": { path: "/api/v2/pin-stops", body: { reason: "smoke" } },
  "DELETE /api/v2/pin-stops": { path: "/api/v2/pin-stops" },
  "POST /api/v2/nodes/{id}/pin-stop": {
    path: `/api/v2/nodes/${nodeId(1)}/pin-stop`,
    body: { reason: "smoke" },
  },
  "DELETE /api/v2/nodes/{id}/pin-stop": { path: `/api/v2/nodes/${nodeId(1)}/pin-stop` },
  "GET /api/v2/pin-quotas": { path: "/api/v2/pin-quotas" },
  "PUT /api/v2/pin-quotas/{namespace}": {
    path: "/api/v2/pin-quotas/plant",
    body: { pins: 4, pwm: 1, i2cDevices: 2, spiDevices: 1, powerMilliwatts: 500 },
  },
  "DELETE /api/v2/pin-quotas/{namespace}": { path: "/api/v2/pin-quotas/default" },
  "GET /api/v2/pin-policy": { path: "/api/v2/pin-policy" },
  "PUT /api/v2/pin-policy": {
    path: "/api/v2/pin-policy",
    body: {
      onUnderVoltage: "stop",
      onOverTemperature: "stop",
      clear: "with-the-alarm",
      boardMilliwatts: 100,
    },
  },
  "GET /api/v2/things": { path: "/api/v2/things?size=2&large=false" },
  "PUT /api/v2/things/{id}": { path: "/api/v2/things/jar", body: { size: 4 } },
  "GET /api/v2/things/{id}/text": { path: "/api/v2/things/box/text" },
  "DELETE /api/v2/things/{id}": { path: "/api/v2/things/box?force=true" },
};

/** Further requests that get different responses. */
export const moreRequests: readonly (RouteRequest & { readonly route: string })[] = [
  { route: "GET /api/v2/nodes", path: "/api/v2/nodes?limit=0" },
  { route: "GET /api/v2/nodes/{id}", path: `/api/v2/nodes/${nodeId(99)}` },
  { route: "POST /api/v2/nodes", path: "/api/v2/nodes", body: { address: "10.0.0.7" } },
  {
    route: "POST /api/v2/session",
    path: "/api/v2/session",
    body: { userName: "ada", password: "wrong-wrong-wrong" },
  },
  {
    route: "POST /api/v2/users",
    path: "/api/v2/users",
    body: { name: "eve", roles: [], newPassword: "staple-staple-staple", password: "wrong" },
  },
  {
    route: "POST /api/v2/pins",
    path: "/api/v2/pins",
    body: { node: nodeId(1), resource: "GPIO18", mode: { kind: "input" } },
  },
  {
    route: "POST /api/v2/pins",
    path: "/api/v2/pins",
    body: { node: nodeId(1), resource: "GPIO18", mode: { kind: "input" }, waitMs: 1_000 },
  },
  {
    route: "PUT /api/v2/pins/{id}",
    path: `/api/v2/pins/${reservationId(0)}`,
    body: { token: STALE_TOKEN, value: { level: "high" } },
  },
  { route: "GET /api/v2/pins/{id}", path: `/api/v2/pins/${reservationId(99)}` },
  { route: "GET /api/v2/nodes/{id}/pins", path: `/api/v2/nodes/${nodeId(9)}/pins` },
  { route: "POST /api/v2/pin-stops", path: "/api/v2/pin-stops" },
];
