import { render } from 'preact';
import './styles/base.css';
import './styles/controls.css';
import './styles/content.css';
import { App } from './shell/App';
import { applyTheme } from './shell/theme';

applyTheme();
render(<App />, document.getElementById('app') as HTMLElement);
