import type { Feature } from "@pi-controller/feature";
import { withResources } from "@pi-controller/feature/resources";
import { demand, type FindTablet, implement, procedure } from "@pi-controller/procedures";
import { backgroundService, Emitter, type Unsubscribe } from "@pi-controller/runtime";
import { fieldError } from "@pi-controller/schema";
import * as z from "zod";
import type { DeviceLookup } from "./checks.ts";
import { pairTablet } from "./contract/index.ts";
import { tabletProblems } from "./problems.ts";
import { RIGHTS_TO_PAIR, Tablets, type TabletsContext } from "./tablets.ts";
import { deletedDevicesCollection, Views } from "./views.ts";

export interface ViewsPorts {
  readonly deviceOf: DeviceLookup;
  /** The hash of the key of the tablet to which this node has given a code. */
  readonly keyOfCode: (code: string) => string | undefined;
}

export interface ViewsFeature extends Feature, Pick<Views, "forgetDevice" | "renameDevice"> {
  readonly findTablet: FindTablet;
  /** Reports changes of tablets' rights. */
  readonly observeTablets: (listener: () => void) => Unsubscribe;
  readonly showsDevice: (name: string) => boolean;
}

/** A code is known only to the node that issued it. */
const findCode = procedure({
  name: "tablets.find-code",
  summary: "Find the key of the tablet that shows a code",
  input: pairTablet.input.pick({ code: true, node: true }),
  output: z.object({ keyHash: z.string().max(64).optional() }),
  right: { verb: "create", resource: "tablets" },
  effect: "read",
  at: ({ node }) => node,
});

export function viewsFeature(context: TabletsContext, { deviceOf, keyOfCode }: ViewsPorts): ViewsFeature {
  const views = new Views(context, deviceOf);
  const tablets = new Tablets(context, views.store);
  const changed = new Emitter<void>((error) =>
    context.logger.error({ error }, "A listener for tablets failed"),
  );
  const pair = implement(pairTablet, async ({ name, view, ...request }, call) => {
    for (const right of RIGHTS_TO_PAIR) demand(call.requester, right);
    const { keyHash } = await context.calls.call(findCode, request, call);
    if (keyHash === undefined) {
      const message =
        "no tablet shows this code: it is valid for five minutes, on the node that the tablet names";
      throw fieldError("Invalid tablet: code", "code", message);
    }
    await tablets.store.save({ name, view, keyHash }, call);
    return tablets.store.answer(name, call);
  });
  const watch = backgroundService("views", (subscriptions) => {
    const sources = [views.store, tablets.store, context.documents.mesh.collection(deletedDevicesCollection)];
    subscriptions.add(...sources.map((source) => source.observe(() => changed.emit())));
  });
  return withResources([views.store, tablets.store], {
    procedures: [pair, implement(findCode, ({ code }) => ({ keyHash: keyOfCode(code) }))],
    services: [watch],
    problems: {
      onRequest: async () =>
        tablets.store
          .all()
          .map((each) => tablets.describe(each))
          .flatMap(tabletProblems),
    },
    findTablet: async (keyHash) => () => tablets.identify(keyHash),
    observeTablets: (listener) => changed.on(listener),
    renameDevice: (renaming, call) => views.renameDevice(renaming, call),
    showsDevice: (name) => views.withDevice(name).length > 0,
    forgetDevice: (name) => views.forgetDevice(name),
  } satisfies ViewsFeature);
}
