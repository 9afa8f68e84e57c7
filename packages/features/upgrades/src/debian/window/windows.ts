import type { FeatureContext } from "@pi-controller/feature";
import { ResourceStore } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { isTimeZone } from "@pi-controller/runtime";
import { fieldError, TIME_ZONE_FORM } from "@pi-controller/schema";
import type * as z from "zod";
import { debianUpdateWindow, describeWindow, type UpdateWindow } from "../../contract/debian.ts";
import { formerWindow, withFormerZone } from "../../migrations/window.ts";

export type Windows = ResourceStore<z.output<typeof debianUpdateWindow.spec>>;

export interface SignedWindow extends UpdateWindow {
  /** A window that is open while it is being set does not count. */
  readonly setAt: string;
  /** Its signed edit, which a scheduled operation carries. */
  readonly record: object;
}

/** @param checkLabels throws if no node has them */
export function createWindows(
  context: FeatureContext,
  checkLabels: (labels: string | undefined) => Promise<void>,
): Windows {
  const windows: Windows = new ResourceStore(context, debianUpdateWindow, {
    check(window) {
      if (isTimeZone(window.timeZone)) return window;
      throw fieldError("Invalid window: timeZone", "timeZone", TIME_ZONE_FORM);
    },
    // A restore comes before the nodes have their labels back.
    file: {
      async check(window) {
        await checkLabels(window.labels);
        return window;
      },
    },
    // Otherwise signing it again would close it while it is open.
    keepsChangedAt: true,
    // A window lets nodes install packages and restart while nobody is watching.
    isCautious: (window) => window === undefined,
    inReview: "stops",
    current: ({ spec }) => withFormerZone(spec, context.documents.mesh),
    describe: (window) => `Window for Debian's updates: ${describeWindow(window)}`,
    recordKind: "debian-update-window",
    backup: {
      name: "debian-updates",
      description: "The weekly window for Debian's updates",
      labelOf: () => "window",
      // A restore would sign a window that a thief may have set.
      async list() {
        const window = await trusted(windows);
        return window ? [window.spec] : [];
      },
    },
    formerly: formerWindow,
  });
  return windows;
}

/** @returns undefined if there is none, or it is up for review */
async function trusted(windows: Windows): Promise<ReturnType<Windows["find"]>> {
  return (await windows.isUnderReview()) ? undefined : windows.find();
}

export async function windowInEffect(windows: Windows): Promise<SignedWindow | undefined> {
  const window = await trusted(windows);
  const edit = window && windows.latestOf(window.id);
  return window && edit && { ...window.spec, setAt: edit.changedAt, record: edit.record };
}

/** Signs the caller's own window again with the mesh's new zone, unless it names a zone. If that fails, it stays in its zone. */
export async function followTimeZone(
  { evidence, logger, windows }: Pick<FeatureContext, "evidence" | "logger"> & { readonly windows: Windows },
  timeZone: string,
  call: CallContext,
): Promise<void> {
  const window = await trusted(windows);
  if (!window?.spec.followsZone || evidence.recallIntent(window.signature).userId !== call.requester.userId)
    return;
  await windows
    .save({ ...window.spec, timeZone }, call)
    .catch((error: unknown) => logger.warn({ error }, "Could not save the time zone of the update window"));
}
