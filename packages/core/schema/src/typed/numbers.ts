const THOUSANDS_COMMA = /^[-+]?[1-9]\d{0,2},\d{3}(?!\d)/;
const NUMBER = /^(?:[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?|0x[\da-f]+)$/i;
const QUANTITY = /^([-+]?[\d.,]+)\s*([^\d\s.,]\S*)?$/;

export interface Quantity {
  readonly amount: number;
  /** As typed; empty for a plain number. */
  readonly unit: string;
}

/** Replaces the decimal comma that many phones offer, and a typographic minus. `1,000` is ambiguous and keeps its comma. */
export function withDecimalPoint(typed: string): string {
  const text = typed
    .normalize("NFKC")
    .trim()
    .replace(/^[\u2212\u2013]/, "-");
  return THOUSANDS_COMMA.test(text) ? text : text.replace(",", ".");
}

/** Reads `21.5`, `21,5`, `1e3` or `0x76`. @returns undefined for other text, including `1,000`; see `separatorAdvice` */
export function readNumber(typed: string): number | undefined {
  const text = withDecimalPoint(typed);
  return NUMBER.test(text) && Number.isFinite(Number(text)) ? Number(text) : undefined;
}

/** How to correct a number such as `1,500`, whose separator may mark thousands or decimals. Undefined for other text. */
export function separatorAdvice(text: string): string | undefined {
  const [, whole, rest] = /^(-?[1-9]\d{0,2})[.,](\d{3})$/.exec(text.trim()) ?? [];
  return whole === undefined ? undefined : `Write ${whole}${rest} or ${Number(`${whole}.${rest}`)}.`;
}

/** Reads a number with an optional unit, such as `50%` or `21,5 kW`. */
export function readQuantity(text: string): Quantity | undefined {
  const [, digits = "", unit = ""] = QUANTITY.exec(withDecimalPoint(text)) ?? [];
  const amount = digits.includes(",") ? undefined : readNumber(digits);
  return amount === undefined ? undefined : { amount, unit };
}

/** Reads `0.5` or `50%` as 0.5. */
export function readFraction(text: string): number | undefined {
  const { amount = 0, unit } = readQuantity(text) ?? {};
  // Rounded, so that 99.9% is exactly 0.999.
  if (unit === "%") return Number((amount / 100).toPrecision(15));
  return unit === "" ? amount : undefined;
}

/**
 * Reads a size such as `64M`, `64 MB` or `1,5GiB`, in any case.
 *
 * @param kilo the factor of a unit without an `i`: 1024 as in systemd and podman, or 1000 as in Kubernetes
 * @returns bytes; undefined for other text, including a number without a unit
 */
export function readSize(text: string, kilo: 1000 | 1024 = 1024): number | undefined {
  const { amount = 0, unit = "" } = readQuantity(text) ?? {};
  const [, prefix, binary] = /^([kmgt])(i)?b?$/.exec(unit.toLowerCase()) ?? [];
  if (prefix === undefined || amount < 0) return undefined;
  return Math.round(amount * (binary === undefined ? kilo : 1024) ** ("kmgt".indexOf(prefix) + 1));
}
