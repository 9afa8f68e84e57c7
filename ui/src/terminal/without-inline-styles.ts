// xterm.js writes <style> elements and `style` attributes, which the UI's content security policy blocks. The policy does allow
// scripts to set styles through the CSS object model, so this sends both that way instead of weakening the policy.

// For 24-bit colours. xterm.js creates these spans from the global document, so there is no narrower place for this.
HTMLSpanElement.prototype.setAttribute = function setAttribute(name: string, value: string): void {
  if (name === "style") this.style.cssText = value;
  else Element.prototype.setAttribute.call(this, name, value);
};

/** A view of the document for xterm.js's `documentOverride`, in which new <style> elements are constructed style sheets. */
export function documentWithoutInlineStyles(): Document {
  const createElement = (name: string) => (name === "style" ? styleStandIn() : document.createElement(name));
  return new Proxy(document, {
    get(target, key) {
      if (key === "createElement") return createElement;
      const value: unknown = Reflect.get(target, key);
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
}

/** An inert element whose text is applied as a style sheet, until it is removed. */
function styleStandIn(): HTMLElement {
  const sheet = new CSSStyleSheet();
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
  const remove = (): void => {
    document.adoptedStyleSheets = document.adoptedStyleSheets.filter((each) => each !== sheet);
  };
  return Object.defineProperties(document.createElement("template"), {
    textContent: { set: (css: string) => void sheet.replaceSync(css) },
    remove: { value: remove },
  });
}
