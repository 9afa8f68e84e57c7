// Keeps two people from overwriting each other's edits unnoticed.
import type { CallOptions, Revised } from "@pi-controller/client";
import type { CoreClient } from "@pi-controller/client/core";
import { MeshError, REVISION_FIELD } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { Dialog } from "../components/dialog.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useLoaded } from "../session/session-context.ts";

interface Properties<Value> {
  readonly load: (client: CoreClient, call: CallOptions) => Promise<Revised<Value>>;
  readonly onClose: () => void;
  /** A form's dialog. */
  readonly children: (value: Value, revision: string | null) => ComponentChildren;
}

/** Opens a form with the latest version of a resource, since the list behind it may be out of date. */
export function WithLatest<Value>({ children, load, onClose }: Properties<Value>) {
  const loaded = useLoaded(load);
  if (loaded.value !== null) return <>{children(loaded.value.value, loaded.value.revision)}</>;
  if (loaded.error === null) return null;
  return (
    <Dialog title="Could not open the form" onClose={onClose}>
      <LoadedContent loaded={loaded}>{() => null}</LoadedContent>
    </Dialog>
  );
}

/** @param revisionOf gives the revision for the next save, in a form that stays open */
type Save = <Result>(
  send: (options: { readonly ifMatch?: string }) => Promise<Result>,
  revisionOf?: (result: Result) => string,
) => Promise<Result>;

/**
 * Sends the revision with which a form was opened. If that is refused, the form keeps the user's draft, and saving it again
 * replaces the other edit.
 */
export function useRevisedSave(revision: string | null): Save {
  const expected = useRef(revision);
  return async (send, revisionOf) => {
    try {
      const result = await send(expected.current === null ? {} : { ifMatch: expected.current });
      expected.current = revisionOf?.(result) ?? null;
      return result;
    } catch (error) {
      if (!isStale(error)) throw error;
      expected.current = null;
      throw new MeshError(
        "FAILED_PRECONDITION",
        "Somebody else has changed this since you opened it. Cancel and open it again to see their version, or save again to replace it with yours",
      );
    }
  };
}

export function isStale(error: unknown): boolean {
  if (!(error instanceof MeshError) || error.code !== "FAILED_PRECONDITION") return false;
  return error.details.fields?.some(({ field }) => field === REVISION_FIELD) === true;
}

/**
 * For a form that creates a resource through a route that would also replace one. If the name is taken, the first save is
 * refused, and saving again replaces the resource.
 *
 * @param noun such as "This offer"
 */
export function useCreatingSave(noun: string) {
  const warnedOf = useRef<string | null>(null);
  return async <Result,>(name: string, send: (options: { readonly ifMatch?: string }) => Promise<Result>) => {
    try {
      return await send(warnedOf.current === name ? {} : { ifMatch: "none" });
    } catch (error) {
      if (!isStale(error)) throw error;
      warnedOf.current = name;
      throw new MeshError("FAILED_PRECONDITION", `${noun} already exists. Save again to replace it`);
    }
  };
}
