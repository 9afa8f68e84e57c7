import type { ComponentChildren } from "preact";
import { type Loaded, useSession } from "../session/session-context.ts";
import { Button } from "./button.tsx";

interface Properties<Value> {
  readonly loaded: Pick<Loaded<Value>, "value" | "error" | "reload">;
  readonly children: (value: Value) => ComponentChildren;
}

/** What was asked for, or how far that has got, or why it cannot be shown. */
export function LoadedContent<Value>({ loaded, children }: Properties<Value>) {
  const { value, error, reload } = loaded;
  return (
    <>
      {error !== null && (
        <div class="with-remedy" role="alert">
          <p class="problem">
            {error.code === "PERMISSION_DENIED" ? "You don’t have access to this. " : ""}
            {error.message}
          </p>
          {error.code !== "PERMISSION_DENIED" && <Button text="Try again" look="quiet" onClick={reload} />}
        </div>
      )}
      {value !== null ? children(value) : error === null && <p class="muted">Loading…</p>}
    </>
  );
}

/** Tells what has just gone wrong; nothing when nothing has. @param what could not be done: the text follows it */
export function Problem({
  text,
  what,
}: {
  readonly text: string | null | undefined;
  readonly what?: string | undefined;
}) {
  if (text === null || text === undefined) return null;
  return (
    <p class="problem" role="alert">
      {what === undefined ? text : `${what}: ${text}`}
    </p>
  );
}

/** In the place of a page whose content the session has not heard yet. */
export function NoDataYet() {
  return <p class="empty">{useSession().lost.value ? "No data yet." : "Loading…"}</p>;
}
