// A Raspberry Pi's firmware passes only the first line of cmdline.txt to the kernel. These functions ignore the other lines,
// and leave them as they are.

const FIRST_LINE = /^[^\r\n]*/;

/** @param file the content of cmdline.txt */
export function kernelParameters(file: string): readonly string[] {
  return FIRST_LINE.exec(file)?.[0].match(/\S+/g) ?? [];
}

/** @returns the content of cmdline.txt with the parameter at the end of its first line */
export function withKernelParameter(file: string, parameter: string): string {
  return withFirstLine(file, [...kernelParameters(file), parameter]);
}

/** @returns the content of cmdline.txt without the parameter in its first line */
export function withoutKernelParameter(file: string, parameter: string): string {
  const others = kernelParameters(file).filter((it) => it !== parameter);
  return withFirstLine(file, others);
}

function withFirstLine(file: string, parameters: readonly string[]): string {
  return parameters.join(" ") + (file.replace(FIRST_LINE, "") || "\n");
}
