/** In the spelling of the SI, which Home Assistant requires too. */
const UNITS: readonly string[] = [
  "°C °F K Pa hPa kPa bar mbar psi lx V mV A mA W mW kW Wh kWh MWh Hz kHz mm cm m mm/h",
  "L mL gal m³ ft³ L/s L/min L/h m³/h gal/min",
].flatMap((line) => line.split(" "));

/** Built at its first use, so that a program that meets no unit does not load Unicode's tables. */
let unitsByPlain: ReadonlyMap<string, string> | undefined;

/** The standard spelling of a unit as people type it, such as `m3`, `l`, `kwh` or `C`. Any other unit is only trimmed. */
export function standardUnit(typed: string): string {
  unitsByPlain ??= new Map(UNITS.map((unit) => [plainUnit(unit), unit]));
  return unitsByPlain.get(plainUnit(typed)) ?? typed.trim();
}

function plainUnit(text: string): string {
  return (
    text
      .trim()
      .replace(/^(?:[°º]|deg)\s?(?=[cf]$)/i, "")
      .normalize("NFKC")
      .replace("^", "")
      // Only the case of the M distinguishes milli from mega.
      .replaceAll(/(?!^M)./gs, (letter) => letter.toLowerCase())
  );
}
