import type { ManualPlace } from "@pi-controller/schema";
import { type Signal, signal } from "@preact/signals";
import { type ComponentChildren, createContext } from "preact";
import { useContext, useLayoutEffect } from "preact/hooks";
import { HelpLink } from "../components/help-link.tsx";
import { Icon } from "../components/icon.tsx";

/** Counts the items on the page, because only each feature's own component knows whether it has any. */
export const AttentionCount = createContext<Signal<number>>(signal(0));

const looks = {
  critical: { name: "dead", tone: "dead" },
  warning: { name: "suspect", tone: "suspect" },
  info: { name: "info", tone: "unknown" },
} as const;

interface Properties {
  readonly severity: keyof typeof looks;
  /** What is wrong, in a few words, such as "pi-garden is down". */
  readonly title: string;
  /** The page where the user can deal with it. */
  readonly link?: { readonly href: string; readonly text: string } | undefined;
  /** The place in the manual that explains it. */
  readonly manual?: ManualPlace | undefined;
  /** A button that deals with it at once. */
  readonly action?: ComponentChildren;
  /** A sentence of detail. */
  readonly children?: ComponentChildren;
}

/** One entry of the overview's "Needs attention" list. */
export function AttentionItem({ severity, title, manual, link, action, children }: Properties) {
  const count = useContext(AttentionCount);
  useLayoutEffect(() => {
    count.value++;
    return () => void count.value--;
  }, [count]);
  return (
    <li class="attention-item">
      <Icon {...looks[severity]} />
      <p>
        <strong>{title}</strong>{" "}
        <span class="muted">
          {children}
          <HelpLink manual={manual} />
        </span>
      </p>
      {action}
      {link !== undefined && (
        <a class="button" href={link.href}>
          {link.text}
        </a>
      )}
    </li>
  );
}
