import { expect, it } from "vitest";
import { reasonLines } from "./k3s-state.ts";

it.each(['level=error msg="Shutdown request received: failed to save bootstrap data"', "panic: no data"])(
  "keeps the cause of an exit among later errors: %s",
  (cause) => {
    expect(reasonLines(cause + '\nlevel=error msg="context canceled"'.repeat(5))).toContain(cause);
  },
);
