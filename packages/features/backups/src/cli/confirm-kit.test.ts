import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { confirmPrintedKit, createPendingKit } from "./confirm-kit.ts";

const kit = { password: "secret", text: "the whole kit" };

it("creates a kit that needs confirmation", async () => {
  const call = vi.fn();
  await createPendingKit({ call }, kit);
  expect(call.mock.calls[0]?.[1]).toEqual({ password: "secret", needsConfirmation: true });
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
