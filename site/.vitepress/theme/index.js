import theme from 'vitepress/theme-without-fonts';
// biome-ignore lint/correctness/useImportExtensions: it is a style sheet.
import './style.css';

// biome-ignore lint/style/noDefaultExport: VitePress requires it.
export default theme;
