/** The labels of fields whose names do not explain themselves. A key may start with a kind's noun. */
const LABELS: Readonly<Record<string, string>> = {
  afterBoot: "Schedules and time rules",
  at: "Opens at",
  "backup setting.enabled": "Make backups",
  boardMilliwatts: "Power budget per board, in mW",
  ca: "CA certificate",
  caCertificate: "CA certificate",
  clear: "Stop lasts until",
  delaySeconds: "Delay in seconds",
  everyHours: "Hours between backups",
  host: "Server",
  hours: "Stays open for, in hours",
  i2cDevices: "I2C devices",
  "image.by": "Uploaded by",
  "image.keepers": "Kept on",
  "image.sequence": "Upload of this tag",
  keep: "Days to keep",
  maxLineBytes: "Longest line in bytes",
  oidcSubject: "Subject at the provider",
  onOverTemperature: "On overheating",
  onUnderVoltage: "On under-voltage",
  powerMilliwatts: "Power, in mW",
  pwm: "PWM",
  "role.rules": "Rights",
  secretDigest: "Secret",
  sha256: "SHA-256",
  spiDevices: "SPI devices",
  topics: "Report",
  url: "URL",
  "user.displayName": "Full name",
  "view.users": "Opens first for",
};

/** The label of a field in generated forms and tables, and in differences. `displayName` becomes "Display name". */
export function labelOf(field: string, noun = ""): string {
  const key = [`${noun}.${field}`, field].find((each) => Object.hasOwn(LABELS, each));
  return LABELS[key ?? ""] ?? capitalized(field.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`));
}

export function capitalized(phrase: string): string {
  return phrase.charAt(0).toUpperCase() + phrase.slice(1);
}
