import { useEffect, useState } from "preact/hooks";
import type { PeerSession } from "../../../session/peer-session.ts";
import { useSession } from "../../../session/session-context.ts";
import type { AppDraft } from "./draft.ts";

/** Drafts hold secrets, so they stay in memory and end with the login. */
const drafts = new WeakMap<PeerSession, Map<string, AppDraft>>();

/**
 * A draft that is still there after a visit to another page, such as to upload an image. The browser asks before a reload
 * would lose it.
 *
 * @param basis the app and revision that the draft starts from; like `initial`, it counts only on the first render
 */
export function useKeptDraft(basis: string, initial: AppDraft) {
  const [key] = useState(basis);
  const session = useSession();
  const kept = drafts.get(session) ?? new Map<string, AppDraft>();
  drafts.set(session, kept);
  const [draft, setDraft] = useState(kept.get(key) ?? initial);
  useEffect(() => {
    const warn = (event: Event) => {
      if (kept.has(key)) event.preventDefault();
    };
    window.addEventListener("beforeunload", warn);
    return () => window.removeEventListener("beforeunload", warn);
  }, [kept, key]);
  return {
    draft,
    setDraft: (changed: AppDraft): void => {
      kept.set(key, changed);
      setDraft(changed);
    },
    forget: (): void => void kept.delete(key),
  };
}
