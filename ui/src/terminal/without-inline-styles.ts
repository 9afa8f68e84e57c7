// xterm.js writes <style> elements and `style` attributes, which the UI's content security policy blocks. The policy does allow
// scripts to set styles through the CSS object model, so this sends both that way instead of weakening the policy.

// For 24-bit colours. xterm.js creates these spans whenever it renders, so this has to stay in place.
HTMLSpanElement.prototype.setAttribute = function setAttribute(name: string, value: string): void {
  if (name === "style") this.style.cssText = value;
  else Element.prototype.setAttribute.call(this, name, value);
};

/** Runs `create`, and turns the <style> elements that it creates into constructed style sheets. xterm.js creates all in `open`. */
export function withoutStyleElements(create: () => void): void {
  const createElement = document.createElement.bind(document);
  const value = (name: string) => (name === "style" ? styleStandIn() : createElement(name));
  Object.defineProperty(document, "createElement", { configurable: true, value });
  try {
    create();
  } finally {
    Reflect.deleteProperty(document, "createElement");
  }
}

/** An inert element whose text is applied as a style sheet, until it is removed. */
function styleStandIn(): HTMLElement {
  const sheet = new CSSStyleSheet();
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
  const remove = (): void => {
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((each) => each !== sheet);
  };
  return Object.defineProperties(document.createElement("template"), {
    textContent: { set: sheet.replaceSync.bind(sheet) },
    remove: { value: remove },
  });
}
