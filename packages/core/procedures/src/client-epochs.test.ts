import { expect, it } from "vitest";
import { ClientEpochs } from "./client-epochs.ts";

const callOf = (clientEpoch: string | undefined, userName = "ada") => ({
  requester: { userName, userId: `user-${userName}`, refusal: () => undefined },
  clientEpoch,
});

function afterTenMoves(): ClientEpochs {
  const epochs = new ClientEpochs();
  epochs.admit(callOf("client-1.10"));
  return epochs;
}

it.each(["client-1.0", "client-1.9"])("refuses the call %s of a client that has moved since", (epoch) => {
  expect(() => afterTenMoves().admit(callOf(epoch))).toThrow("has moved");
});

it.each([
  ["the same epoch", callOf("client-1.10")],
  ["a later epoch", callOf("client-1.11")],
  ["another client", callOf("client-2.0")],
  ["another user with the same client id", callOf("client-1.0", "bob")],
  ["a client without epochs", callOf(undefined)],
])("admits a call of %s", (_what, call) => {
  expect(() => afterTenMoves().admit(call)).not.toThrow();
});
