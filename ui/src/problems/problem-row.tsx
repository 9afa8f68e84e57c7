import "./problems.css";
import type { ProblemView } from "@pi-controller/problems/contract";
import type { ComponentChildren } from "preact";
import { Icon } from "../components/icon.tsx";

const ICONS = {
  critical: { name: "dead", tone: "dead" },
  warning: { name: "suspect", tone: "suspect" },
  info: { name: "info", tone: "unknown" },
} as const;

interface Properties {
  readonly severity: ProblemView["severity"];
  readonly title: ComponentChildren;
  /** Buttons beside the title. */
  readonly actions?: ComponentChildren;
  /** Hides the details on a phone. */
  readonly isFolded?: boolean;
  /** The details, below the title. */
  readonly children?: ComponentChildren;
}

/** The layout of one entry. It needs no session, so that a wall tablet can use it too. */
export function ProblemRow({ severity, title, actions, isFolded = false, children }: Properties) {
  return (
    <li class={isFolded ? "problem-row folded" : "problem-row"}>
      <Icon {...ICONS[severity]} />
      <p class="problem-title">
        <span class="visually-hidden">{severity}: </span>
        <strong>{title}</strong>
      </p>
      <div class="problem-actions">{actions}</div>
      <div class="problem-details">{children}</div>
    </li>
  );
}
