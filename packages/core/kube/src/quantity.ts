const FACTORS: Readonly<Record<string, number>> = {
  "": 1,
  n: 1e-9,
  u: 1e-6,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** Parses a Kubernetes quantity, such as `500m`, `2Gi` or `1e3`. @returns cores, bytes or a count; NaN for other text */
export function parseQuantity(text: string): number {
  const [, number, suffix = ""] = /^([\d.]+(?:[eE][+-]?\d+)?)([a-zA-Z]i?)?$/.exec(text) ?? [];
  // Dividing keeps `700m` equal to `0.7`.
  return suffix === "m" ? Number(number) / 1_000 : Number(number) * (FACTORS[suffix] ?? Number.NaN);
}
