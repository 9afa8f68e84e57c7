import { FileCopies, type FileCopiesComponents } from "@pi-controller/files";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { InputFile } from "../contract/attachments.ts";
import type { JobResources } from "../standing/kind.ts";
import type { InputFiles } from "./input-files.ts";

interface InputCopiesComponents extends FileCopiesComponents {
  readonly resources: Pick<JobResources, "observe"> & { all(): readonly unknown[] };
}

/**
 * Keeps the input files of schedules and services on three nodes. Otherwise a job could not move away from a node that is
 * down if it had only ever run there.
 *
 * @param wanted the input files of the schedules and services that this node has accepted
 */
export function inputCopies(
  context: InputCopiesComponents,
  inputs: Pick<InputFiles, "fetch">,
  wanted: () => readonly InputFile[],
): Service {
  const copies = new FileCopies(context, {
    name: "job input files",
    wanted,
    fetch: (file, signal) => inputs.fetch([file], signal),
  });
  const subscriptions = new Subscriptions();
  return {
    name: copies.name,
    async start() {
      const { resources } = context;
      await copies.start();
      subscriptions.add(resources.observe(() => copies.trigger()));
      if (resources.all().length > 0) copies.trigger();
    },
    async stop() {
      subscriptions.end();
      await copies.stop();
    },
  };
}
