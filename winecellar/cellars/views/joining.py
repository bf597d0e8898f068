"""Serves the page behind an invitation's link. GET changes nothing, since chat programs open links for a preview."""

from allauth.account.adapter import get_adapter
from allauth.account.models import EmailAddress
from allauth.account.utils import complete_signup, perform_login
from django.conf import settings
from django.contrib import messages
from django.db import IntegrityError, transaction
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.debug import sensitive_post_parameters
from django.views.decorators.http import require_http_methods

from security import rate_limits
from winecellar.accounts.forms import SignUpForm
from winecellar.accounts.models import User
from winecellar.cellars.bottles.services import CellarRefusedError, get_or_create_cellar
from winecellar.cellars.household import invitations, labels, members
from winecellar.cellars.household.forms import NameForm, NewMemberForm
from winecellar.cellars.household.selectors import describe_own_cellar
from winecellar.cellars.import_steps import Kind
from winecellar.cellars.models import ImportStep, Invitation
from winecellar.cellars.views.helpers import FORM_METHODS
from winecellar.cellars.views.import_steps import follow, start


@sensitive_post_parameters("password1")
@never_cache
@require_http_methods(FORM_METHODS)
def join(request: HttpRequest, key: str) -> HttpResponse:
    invitation = invitations.find_invitation(key, now=timezone.now())
    if invitation is None:
        return render(request, "cellar/household/link_ended.html", status=404)
    if isinstance(request.user, User):
        return _join_as_user(request, invitation, request.user)
    if not invitation.has_created_account and invitations.may_create_account(invitation.created_by):
        return _join_as_visitor(request, invitation)
    return _render_invitation(request, invitation, has_created_account=invitation.has_created_account)


def _join_as_user(request: HttpRequest, invitation: Invitation, user: User) -> HttpResponse:
    if obstacle := members.find_obstacle(user_id=user.pk, cellar_id=invitation.cellar_id):
        return _render_invitation(request, invitation, obstacle=obstacle)
    if invitations.must_confirm_address(user):
        get_adapter().return_after_confirmation(request)
        return _render_invitation(request, invitation, must_confirm=True)
    own_cellar = describe_own_cellar(user.pk)
    form = NameForm(request.POST if request.method == "POST" else None)
    if form.is_valid():
        try:
            members.join(invitation=invitation, user_id=user.pk, name=form.cleaned_data["name"], now=timezone.now())
        except members.NameTakenError as error:
            form.add_error("name", str(error))
        except CellarRefusedError:
            return redirect(request.path)  # which now says why
        else:
            if own_cellar and request.POST.get("brings") == "yes":
                return _bring_own_cellar(request, user)
            messages.success(request, labels.JOINED)
            return redirect("cellar")
    return _render_invitation(request, invitation, form=form, own_cellar=own_cellar)


def _bring_own_cellar(request: HttpRequest, user: User) -> HttpResponse:
    ImportStep.objects.filter(user=user).delete()  # it was about the cellar that the user has given up
    cellar = get_or_create_cellar(user_id=user.pk, now=timezone.now())
    return follow(request, cellar, start(request, cellar, Kind.BRING_OWN))


def _join_as_visitor(request: HttpRequest, invitation: Invitation) -> HttpResponse:
    """Shows and handles the form with which an invited visitor signs up and joins.

    On a site that sends emails, this only creates the account. Its user joins when the address is confirmed.
    """
    form_class = SignUpForm if settings.EMAIL_URL else NewMemberForm
    if request.method != "POST":
        return _render_invitation(request, invitation, form=form_class())
    if not rate_limits.count_attempt(request, action="signup", key=""):
        return rate_limits.too_many_requests(request)
    form = form_class(request.POST)
    if form.is_valid():
        try:
            if isinstance(form, NewMemberForm):
                return _sign_up_and_join(request, invitation, form)
            return _sign_up(request, invitation, form)
        except IntegrityError:  # another request has just created the account
            form.add_error("email", labels.ACCOUNT_EXISTS)
        except members.NameTakenError as error:
            form.add_error("name", str(error))
        except CellarRefusedError:
            return redirect(request.path)  # which now says why
    return _render_invitation(request, invitation, form=form)


@transaction.atomic
def _sign_up(request: HttpRequest, invitation: Invitation, form: SignUpForm) -> HttpResponse:
    """Signs a visitor up as the site's own form does. Neither the answer nor the link shows who has an account."""
    invitations.record_new_account(invitation)
    get_adapter().return_after_confirmation(request)
    response: HttpResponse
    user, response = form.try_save(request)
    if user:
        response = complete_signup(request, user, email_verification=None, success_url=None)
    messages.info(request, labels.JOIN_AFTER_SIGN_IN)
    return response


def _sign_up_and_join(request: HttpRequest, invitation: Invitation, form: NewMemberForm) -> HttpResponse:
    with transaction.atomic():  # a link that is refused leaves no account behind
        user = form.save(request)
        members.join(invitation=invitation, user_id=user.pk, name=form.cleaned_data["name"], now=timezone.now())
        get_adapter().send_confirmation_link(request, EmailAddress.objects.get(user=user))
    messages.success(request, labels.JOINED)
    response: HttpResponse = perform_login(request, user, redirect_url=reverse("cellar"))
    return response


def _render_invitation(request: HttpRequest, invitation: Invitation, **shown: object) -> HttpResponse:
    inviter = invitation.cellar.authors.get(user=invitation.created_by_id)
    return render(request, "cellar/household/join.html", {"inviter": inviter.name, **shown})
