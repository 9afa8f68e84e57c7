import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError, parseInput } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { passwordInputSchema } from "../contract/index.ts";
import { confirmPrintedKit, createPendingKit } from "./confirm-kit.ts";

const kit = { password: "secret", text: "the whole kit" };

it("creates the kit without confirmation on a node of version 0.2.0", async () => {
  const call = vi
    .fn()
    .mockImplementation((_, input: unknown) => parseInput(passwordInputSchema, input, "request"));
  await createPendingKit({ call }, kit);
  expect(call.mock.calls.map(([, input]: unknown[]) => input)).toEqual([
    { password: "secret", needsConfirmation: true },
    { password: "secret" },
  ]);
});

it("asks a person for the end of the key until it matches", async () => {
  const call = vi.fn().mockRejectedValueOnce(new MeshError("INVALID_ARGUMENT", "No match"));
  const answers = ["WRONG", "RIGHT"];
  const { terminal } = testTerminal({ ask: async () => answers.shift() ?? "" });
  await confirmPrintedKit({ call }, kit, { env: {}, terminal });
  expect(call.mock.calls.map(([, input]: unknown[]) => input)).toMatchObject([
    { kitKey: "WRONG" },
    { kitKey: "RIGHT" },
  ]);
});

it("leaves the kit pending if a person types nothing", async () => {
  const call = vi.fn();
  await confirmPrintedKit({ call }, kit, { env: {}, terminal: testTerminal().terminal });
  expect(call).not.toHaveBeenCalled();
});

it("lets a script succeed on a node that is too old to confirm kits", async () => {
  const call = vi.fn().mockRejectedValue(new MeshError("NOT_FOUND", "No such route"));
  const { terminal } = testTerminal({ isInteractive: false });
  await expect(confirmPrintedKit({ call }, kit, { env: {}, terminal })).resolves.toBeUndefined();
});
