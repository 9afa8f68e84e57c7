/** The highest value of each of the five fields. */
const FIELD_MAXIMUMS = [59, 23, 31, 12, 6] as const;
const DAY_OF_WEEK = 4;
const FULL_NAME =
  /\b(?:(?:sun|mon|tues|wednes|thurs|fri|satur)day|january|february|march|april|june|july|august|september|october|november|december)\b/gi;

/**
 * Rewrites the forms that only some crons accept into their standard equivalents, which earlier releases can read too:
 * `0/5` becomes `0-59/5`, `Monday` becomes `Mon`, and the days `5-0` become `5-7`. Any other line is returned unchanged.
 */
export function standardCronLine(line: string): string {
  const fields = line.split(/\s+/);
  if (fields.length !== FIELD_MAXIMUMS.length) return line;
  const standard = fields.map((field, index) =>
    field
      .split(",")
      .map((term) => standardTerm(term, index))
      .join(","),
  );
  return standard.some((field, index) => field !== fields[index]) ? standard.join(" ") : line;
}

function standardTerm(typed: string, field: number): string {
  const term = typed
    .replace(FULL_NAME, (name) => name.slice(0, 3))
    .replace(/^(\w+)(\/\d+)$/, `$1-${FIELD_MAXIMUMS[field]}$2`);
  return field === DAY_OF_WEEK ? term.replace(/^(?!0-|sun-)(\w+)-0(?=$|\/)/i, "$1-7") : term;
}
