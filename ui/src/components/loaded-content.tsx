import type { ManualPlace } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { type Loaded, useSession } from "../session/session-context.ts";
import { Button } from "./button.tsx";
import { HelpLink } from "./help-link.tsx";

interface Properties<Value> {
  readonly loaded: Pick<Loaded<Value>, "value" | "error" | "reload">;
  readonly children: (value: Value) => ComponentChildren;
}

/** Shows loaded data, a loading message, or the error. */
export function LoadedContent<Value>({ loaded, children }: Properties<Value>) {
  const { value, error, reload } = loaded;
  return (
    <>
      {error !== null && (
        <div class="with-remedy" role="alert">
          <p class="problem">
            {error.code === "PERMISSION_DENIED" ? "You don’t have access to this. " : ""}
            {error.message}
            <HelpLink manual={error.details.manual} />
          </p>
          {error.code !== "PERMISSION_DENIED" && <Button text="Try again" look="quiet" onClick={reload} />}
        </div>
      )}
      {value !== null ? children(value) : error === null && <p class="muted">Loading…</p>}
    </>
  );
}

/**
 * An error message. Renders nothing without `text`.
 *
 * @param what the action that failed, shown before the text
 */
export function Problem({
  text,
  what,
  manual,
}: {
  readonly text: string | null | undefined;
  readonly what?: string | undefined;
  readonly manual?: ManualPlace | undefined;
}) {
  if (text === null || text === undefined) return null;
  return (
    <p class="problem" role="alert">
      {what === undefined ? text : `${what}: ${text}`}
      <HelpLink manual={manual} />
    </p>
  );
}

/** A placeholder for a page whose data has not arrived yet. */
export function NoDataYet() {
  return <p class="empty">{useSession().lost.value ? "No data yet." : "Loading…"}</p>;
}
