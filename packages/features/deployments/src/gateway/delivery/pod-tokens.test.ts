// Caching and limits. test/kubernetes/describe-calls.ts has a real API server review the token of a real pod.
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { audienceOf, audienceOfPodToken } from "../pod-audience.ts";
import { PodTokens, type PodTokensComponents } from "./pod-tokens.ts";

const pod = { deployment: "cart", functionKey: "Cart.add" };
const audience = audienceOf(pod);
const accepted = {
  authenticated: true,
  audiences: [audience],
  user: { username: "system:serviceaccount:apps:default" },
};

function verifier() {
  const clock = new VirtualClock();
  const api = { reviews: 0, status: accepted as object | "down" | "silent" };
  const create = async () => {
    api.reviews += 1;
    if (api.status === "down") throw new Error("Down");
    if (api.status === "silent") await Promise.withResolvers().promise;
    return { status: api.status };
  };
  const tokens = new PodTokens({ clock, kube: { create } as PodTokensComponents["kube"] });
  return {
    api,
    clock,
    verify: (token = "token") => tokens.verify({ token, audience, address: "10.42.0.7" }),
  };
}

it("recognizes only pod tokens", () => {
  const token = (claims: unknown) =>
    `head.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.signature`;
  expect(audienceOfPodToken(token({ aud: [audience] }))).toBe(audience);
  for (const other of ["pic_1_secret", "a.b.c", token(null), token({ aud: 7 }), token({ aud: "node" })])
    expect(audienceOfPodToken(other)).toBeUndefined();
});

it("caches a token review for a minute", async () => {
  const { api, clock, verify } = verifier();
  expect(await Promise.all([verify(), verify()])).toEqual([pod, pod]);
  await verify();
  expect(api.reviews).toBe(1);
  api.status = {};
  await clock.advance(60_000);
  await expect(verify()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
});

it.each([
  ["another audience", { audiences: ["api"] }],
  ["another namespace", { user: { username: "system:serviceaccount:apps-2:default" } }],
])("rejects a token for %s", async (_name, changes) => {
  const { api, verify } = verifier();
  api.status = { ...accepted, ...changes };
  await expect(verify()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
});

it("accepts known tokens for ten minutes while the API is down, but no new ones", async () => {
  const { api, clock, verify } = verifier();
  await verify();
  api.status = "down";
  await clock.advance(9 * 60_000);
  expect(await verify()).toEqual(pod);
  await expect(verify("new")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  await clock.advance(2 * 60_000);
  await expect(verify()).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

it("does not block calls with a known token while the API hangs", async () => {
  const { api, clock, verify } = verifier();
  await verify();
  api.status = "silent";
  await clock.advance(60_000);
  const verified = verify();
  await clock.advance(2_000);
  expect(await verified).toEqual(pod);
  expect(await verify()).toEqual(pod);
  expect(api.reviews).toBe(2);
});

it("rate-limits token reviews per address", async () => {
  const { api, verify } = verifier();
  api.status = {};
  await Promise.allSettled(Array.from({ length: 50 }, (_, index) => verify(`token-${index}`)));
  expect(api.reviews).toBe(20);
});
