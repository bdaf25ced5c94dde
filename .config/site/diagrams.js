// Renders the `mermaid` blocks. Mermaid is large, so only a page with a diagram loads it.
/* global mermaid, path_to_root */
const diagrams = document.querySelectorAll("code.language-mermaid");
if (diagrams.length > 0) {
  const script = document.createElement("script");
  script.src = `${path_to_root}mermaid.tiny.js`;
  script.onload = () => {
    for (const code of diagrams) {
      const diagram = document.createElement("div");
      diagram.className = "mermaid";
      diagram.textContent = code.textContent;
      code.parentElement.replaceWith(diagram);
    }
    mermaid.initialize({ startOnLoad: false, theme: "neutral" });
    mermaid.run();
  };
  document.head.append(script);
}
