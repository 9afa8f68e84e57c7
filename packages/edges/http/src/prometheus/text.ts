import type { MetricFamily } from "@pi-controller/feature/metrics";

/** Prometheus' text format 0.0.4 (prometheus.io, "Exposition formats"). */
export function prometheusText(families: readonly MetricFamily[]): string {
  const lines: string[] = [];
  for (const { name, help, type, samples } of families) {
    if (samples.length === 0) continue;
    lines.push(`# HELP ${name} ${escaped(help, /[\\\n]/g)}`, `# TYPE ${name} ${type}`);
    // Prometheus rejects a repeated series, which two holders of one bus would produce.
    const values = new Map(
      samples.map(({ labels = {}, suffix = "", value }) => [`${name}${suffix}${labelText(labels)}`, value]),
    );
    for (const [series, value] of values) lines.push(`${series} ${numberText(value)}`);
  }
  return `${lines.join("\n")}\n`;
}

function labelText(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value, /[\\\n"]/g)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escaped(text: string, what: RegExp): string {
  return text.replace(what, (found) => (found === "\n" ? "\\n" : `\\${found}`));
}

function numberText(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return "+Inf";
  if (value === Number.NEGATIVE_INFINITY) return "-Inf";
  return String(value);
}
