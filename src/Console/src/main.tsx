import { render } from 'preact';
import './styles/base.css';
import './styles/controls.css';
import './styles/content.css';
import { App } from './shell/App';
import { rootUrl } from './shell/location';
import { applyTheme } from './shell/theme';

// The browser resolves the icon's relative address again after each navigation.
document.querySelector('link[rel=icon]')?.setAttribute('href', `${rootUrl}console/icon.svg`);
applyTheme();
render(<App />, document.getElementById('app') as HTMLElement);
