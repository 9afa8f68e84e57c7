import { ageText, plainText } from "@pi-controller/cli-kit";
import type { ProblemView } from "../contract/index.ts";

const INDENT = "  ";
const SEVERITY_WIDTH = "critical".length;

/** Formats each problem as a paragraph, because a table would cut off the remedies. */
export function problemsText(problems: readonly ProblemView[]): string {
  return problems.map(paragraph).join("\n");
}

function paragraph(problem: ProblemView): string {
  const { dismissed, effects, nodes, remedy, text, title } = problem;
  const hasUnnamedNode = nodes.some((node) => !`${title} ${text}`.includes(node));
  const details = [
    text,
    remedy,
    hasUnnamedNode ? `Reported by ${nodes.join(", ")}.` : "",
    dismissed === null ? "" : `Dismissed by ${dismissed.by} ${ageText(dismissed.at)} ago.`,
    ...effects.map((effect) => `Related: ${effect.title}`),
  ];
  const lines = [heading(problem), ...details.filter(Boolean).map((line) => INDENT + line)];
  return lines.map((line) => `${plainText(line)}\n`).join("");
}

function heading({ id, severity, since, title }: ProblemView): string {
  const age = since === null ? "" : ` (${ageText(since)} ago)`;
  return `${id}  ${severity.padEnd(SEVERITY_WIDTH)}  ${title}${age}`;
}
