import { render } from 'preact';
import { InvitationPage } from '../access/InvitationPage';
import { App } from './App';
import { pageName } from './location';

render(pageName() === 'invitation' ? <InvitationPage /> : <App />, document.getElementById('app') as HTMLElement);
