import { expect, it } from "vitest";
import { simulatedSigner } from "../testing/simulated-signer.ts";
import { acceptSession, offerSession, seal, unseal } from "./session.ts";

const path = { origin: "the-origin", relay: "the-relay", target: "the-target" };
const origin = simulatedSigner(path.origin);
const relay = simulatedSigner(path.relay);
const target = simulatedSigner(path.target);
const NOT_AUTHENTIC = "A relayed message is not authentic";

it("gives both ends the same keys, and each direction its own", () => {
  const { finish, offer } = offerSession(origin, path);
  const { keys, reply } = acceptSession(target, path, offer);
  expect(finish(reply)).toEqual(keys);
  expect(keys.request).not.toEqual(keys.response);
});

it("refuses an offer that the relay made in the origin's name", () => {
  expect(() => acceptSession(target, path, offerSession(relay, path).offer)).toThrow(NOT_AUTHENTIC);
});

it("refuses a reply that the relay made in the target's name", () => {
  const { finish, offer } = offerSession(origin, path);
  expect(() => finish(acceptSession(relay, path, offer).reply)).toThrow(NOT_AUTHENTIC);
});

it("refuses an offer that arrives through another relay", () => {
  const { offer } = offerSession(origin, path);
  expect(() => acceptSession(target, { ...path, relay: "another-relay" }, offer)).toThrow(NOT_AUTHENTIC);
});

it("refuses the reply to an earlier offer", () => {
  const { reply } = acceptSession(target, path, offerSession(origin, path).offer);
  expect(() => offerSession(origin, path).finish(reply)).toThrow(NOT_AUTHENTIC);
});

it("gives a repeated offer new keys", () => {
  const { offer } = offerSession(origin, path);
  expect(acceptSession(target, path, offer).keys).not.toEqual(acceptSession(target, path, offer).keys);
});

it("refuses an offer that is sent back to its origin, as a reply or as an offer", () => {
  const { finish, offer } = offerSession(origin, path);
  const reversed = { ...path, origin: path.target, target: path.origin };
  expect(() => finish(offer)).toThrow(NOT_AUTHENTIC);
  expect(() => acceptSession(origin, reversed, offer)).toThrow(NOT_AUTHENTIC);
});

it("opens a sealed request only with its own session, direction and number", () => {
  const { offer } = offerSession(origin, path);
  const { keys } = acceptSession(target, path, offer);
  const later = acceptSession(target, path, offer).keys;
  const sealed = Buffer.concat(seal(keys.request, 1, [Buffer.from("on")]));
  expect(unseal(keys.request, 1, sealed).toString()).toBe("on");
  expect(() => unseal(later.request, 1, sealed)).toThrow(NOT_AUTHENTIC);
  expect(() => unseal(keys.response, 1, sealed)).toThrow(NOT_AUTHENTIC);
  expect(() => unseal(keys.request, 2, sealed)).toThrow(NOT_AUTHENTIC);
});
