/** The user's locale for numbers, such as `de_DE.UTF-8`. Undefined if it is unset, `C` or `POSIX`. */
export function localeOf(env: NodeJS.ProcessEnv): string | undefined {
  const locale = ["LC_ALL", "LC_NUMERIC", "LANG"].map((name) => env[name]).find(Boolean);
  return locale === undefined || /^(C|POSIX)\b/.test(locale) ? undefined : locale;
}
