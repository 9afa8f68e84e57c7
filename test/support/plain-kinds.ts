// The kinds that have no feature of their own. Tests that want one of everything take it from their declarations.
import { plainKinds } from "../../packages/features/kinds/src/manifest.ts";
import type { Send } from "./signed-kinds.ts";

export { plainKinds };

/** Saves the first sample of each. */
export async function makePlainKinds(send: Send): Promise<void> {
  for (const { procedures, samples } of plainKinds) {
    const [spec] = samples;
    const path = (procedures.set?.http?.path ?? "").replaceAll(/\{(\w+)\}/g, (_, field: string) =>
      String(Reflect.get(spec, field)),
    );
    await send("PUT", path.replace("/api/v2/", ""), spec);
  }
}
